// Covers the custom validation that goes beyond zod's built-in rules.
import { expect, it } from 'vitest'
import { AppError } from '../errors.ts'
import { action } from '../actions/index.ts'
import { constraint, labelKey, labels, serviceDraft } from './serviceSpec.ts'

const draft = { name: 'web', image: 'nginx', mode: { kind: 'global' } }
function getValidationError(
  schema: typeof serviceDraft | typeof labels | typeof action,
  input: unknown,
): AppError {
  const parsed = schema.safeParse(input)
  if (parsed.success) throw new Error('It was accepted.')
  return AppError.fromZod(parsed.error)
}

it('rejects a port that is published twice, even in different modes', () => {
  const port = { published: 80, target: 8080 }
  const ports = [port, { ...port, mode: 'host' }]
  expect(getValidationError(serviceDraft, { ...draft, ports })).toMatchObject({
    field: 'ports.1.published',
    message: 'Port 80/tcp is published twice.',
  })
  const other = [port, { ...port, protocol: 'udp' }]
  expect(serviceDraft.safeParse({ ...draft, ports: other }).success).toBe(true)
})

it('rejects a label named __proto__ instead of dropping it', () => {
  const input: unknown = JSON.parse('{"a":"1","__proto__":"2"}')
  const message = 'A key cannot be __proto__.'
  expect(getValidationError(labels, input)).toMatchObject({ field: '__proto__', message })
  expect(getValidationError(serviceDraft, { ...draft, labels: input })).toMatchObject({
    field: 'labels.__proto__',
    message,
  })
  expect(getValidationError(action, { kind: 'node.labels', node: 'n', labels: input }).field).toBe(
    'labels.__proto__',
  )
  expect(labelKey.safeParse('__proto__').error?.issues[0]?.message).toBe(message)
})

it('accepts valid labels and defaults to none', () => {
  expect(labels.parse({ constructor: 'x', ' team ': 'blue' })).toEqual({ constructor: 'x', team: 'blue' })
  expect(serviceDraft.parse(draft).labels).toEqual({})
  expect(getValidationError(labels, 'x').message).toBe('Use an object.')
})

it('rejects constraints that Docker cannot parse', () => {
  const isValid = (text: string): boolean => constraint.safeParse(text).success
  expect(['node.role == manager', 'NODE.ROLE!=Manager', 'node.ip==10.0.0.0/8'].filter(isValid)).toHaveLength(
    3,
  )
  expect(['node.role = manager', 'node.hostname ==', 'node.labels.a == "b"'].filter(isValid)).toEqual([])
})
