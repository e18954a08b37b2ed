// Buttons and inputs.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { SEARCH_DELAY_MS } from '../limits.ts';
import { link, type Route, servesV2, useShared } from '../state.ts';
import { Icon, type IconName } from './icon.tsx';
import type { Parent } from './layout.tsx';

interface ButtonProps extends Parent {
  readonly kind?: 'primary' | 'danger' | 'quiet';
  readonly icon?: IconName;
  /** For a button without text. */
  readonly label?: string;
  readonly disabled?: boolean;
  /** Without it the button submits its form. */
  readonly onClick?: () => void;
}

export function Button({ kind, icon, label, disabled, onClick, children }: ButtonProps): VNode {
  return (
    <button
      type={onClick ? 'button' : 'submit'}
      class={`button ${kind ?? ''}`}
      aria-label={label}
      title={label}
      disabled={disabled}
      onClick={onClick}
    >
      {icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

interface ChoiceProps<T> {
  readonly options: readonly T[];
  readonly value: T;
  readonly onChange: (value: T) => void;
}

export function Choice<T extends string>({ options, value, onChange }: ChoiceProps<T>): VNode {
  return (
    <div class="choice">
      {options.map((option) => (
        <button
          key={option}
          type="button"
          aria-pressed={option === value}
          onClick={() => option !== value && onChange(option)}
        >
          {option}
        </button>
      ))}
    </div>
  );
}

interface PickerProps<T> extends Omit<ChoiceProps<T>, 'options'> {
  readonly label: string;
  readonly options: readonly (readonly [value: T, text: string])[];
}

/** A drop-down list outside a form. */
export function Picker<T extends string>({ label, options, value, onChange }: PickerProps<T>): VNode {
  return (
    <select
      class="picker"
      aria-label={label}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value as T)}
    >
      {options.map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  );
}

export function ApiChoice({ route }: { readonly route: Route }): VNode | null {
  // If the user followed a link to a v2 page, keep the control so that they can switch back.
  if (!useShared(servesV2) && route.api === 'v3') return null;
  return (
    <Choice
      options={['v3', 'v2']}
      value={route.api}
      onChange={(api) => location.assign(link(route.page, api))}
    />
  );
}

interface SearchProps {
  readonly label: string;
  readonly initial?: string;
  readonly onSearch: (text: string) => void;
}

export function Search({ label, initial = '', onSearch }: SearchProps): VNode {
  const [text, setText] = useState(initial);
  useEffect(() => {
    const timer = setTimeout(() => onSearch(text), SEARCH_DELAY_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <div class="search">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        spellcheck={false}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      {text === '' && <kbd>/</kbd>}
    </div>
  );
}

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly initial?: string;
  readonly placeholder?: string;
  /** Typing continues the initial text instead of replacing it. */
  readonly isPrefix?: boolean;
  readonly optional?: boolean;
  readonly autocomplete?: 'off' | 'username' | 'current-password' | 'new-password';
}

export function Field({
  label,
  name,
  initial = '',
  isPrefix,
  placeholder,
  optional,
  autocomplete = 'off',
}: FieldProps): VNode {
  const shared = {
    name,
    placeholder,
    autocomplete,
    defaultValue: initial,
    onFocus({ currentTarget: input }: { readonly currentTarget: HTMLInputElement }): void {
      if (input.value === initial) input.setSelectionRange(isPrefix ? initial.length : 0, initial.length);
    },
    required: !optional,
    spellcheck: false,
  };
  return (
    <label class="field">
      {label}
      <input {...shared} {...(autocomplete.endsWith('password') ? { type: 'password' } : { type: 'text' })} />
    </label>
  );
}

interface CheckboxProps extends Parent {
  readonly name: string;
  readonly required?: boolean;
}

export function Checkbox({ name, required, children }: CheckboxProps): VNode {
  return (
    <label class="check">
      <input type="checkbox" name={name} required={required} />
      <span>{children}</span>
    </label>
  );
}

interface SelectProps {
  readonly label: string;
  readonly name: string;
  readonly options: readonly (readonly [value: string, text: string])[];
}

export function Select({ label, name, options }: SelectProps): VNode {
  return (
    <label class="field">
      {label}
      <select name={name} required>
        {options.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
