// Names and new passwords, in which a typing error would lock someone out.
import type { VNode } from 'preact';
import { Field } from '../../ui/controls.tsx';

export function readName(field: (name: string) => string): string {
  const name = field('name');
  if (name === '' || name !== name.trim())
    throw new Error('A name cannot be blank, or start or end with a space.');
  return name;
}

export function NewPassword(): VNode {
  return (
    <>
      <Field label="Password" name="password" autocomplete="new-password" />
      <Field label="Repeat the password" name="repeated" autocomplete="new-password" />
    </>
  );
}

export function readNewPassword(field: (name: string) => string): string {
  if (field('password') !== field('repeated')) throw new Error('The two passwords differ.');
  return field('password');
}
