// Reads a .proto file with protobufjs's parser, into the plain form that model.mjs resolves.
import protobuf from 'protobufjs';

/** The `(quorate.NAME)` options of a declaration, by NAME. */
function optionsOf({ options = {} }) {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name.replace(/^\(quorate\.(\w+)\)$/, '$1'), value]),
  );
}

function fieldOf(field) {
  if (field.map || field.required)
    throw new Error(`${field.fullName}: maps and required fields are not supported`);
  return {
    label: field.repeated ? 'repeated' : 'optional',
    type: field.type,
    oneof: field.partOf?.name,
    name: field.name,
    number: field.id,
    options: optionsOf(field),
  };
}

function methodOf(method) {
  return {
    name: method.name,
    request: method.requestType,
    response: method.responseType,
    clientStreaming: method.requestStream === true,
    serverStreaming: method.responseStream === true,
    http: (method.parsedOptions ?? []).flatMap((option) => option['(quorate.http)'] ?? []),
  };
}

/** Parses one file into {file, package, messages, enums, services}. A nested message precedes the one that contains it. */
export function parseProto(text, file) {
  protobuf.parse.filename = file;
  const { root, package: name = '' } = protobuf.parse(text, { keepCase: true });
  const syntax = /^syntax = "(\w+)"/m.exec(text)?.[1] ?? 'proto2';
  const parsed = { file, package: name, messages: [], enums: [], services: [] };
  const visit = (item, scope) => {
    const common = { name: item.name, scope, options: optionsOf(item) };
    if (item instanceof protobuf.Service) {
      parsed.services.push({ name: item.name, methods: item.methodsArray.map(methodOf) });
    } else if (item instanceof protobuf.Enum) {
      parsed.enums.push({
        ...common,
        values: Object.entries(item.values).map(([name, number]) => ({ name, number })),
      });
    } else {
      for (const inner of item.nestedArray) visit(inner, [...scope, item.name]);
      parsed.messages.push({ ...common, syntax, fields: item.fieldsArray.map(fieldOf) });
    }
  };
  for (const item of root.lookup(name)?.nestedArray ?? []) visit(item, []);
  return parsed;
}
