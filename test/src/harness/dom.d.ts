// The DOM types that playwright-core's declarations name. The whole DOM library would change the types of Node's globals.
interface Node {
  readonly nodeName: string;
}
type HTMLElement = Node;
type SVGElement = Node;
type HTMLElementTagNameMap = Record<never, HTMLElement>;
