// Access to ssh2's private fields. Callers skip their optimization if a newer ssh2 lacks a field.

export function getObjectField(target: object | null, name: string): object | null {
  const value: unknown = target === null ? null : Reflect.get(target, name)
  return typeof value === 'object' ? value : null
}
