import { expect, it } from 'vitest'
import { z } from 'zod'
import { AppError, appErrorData, hints } from './errors.ts'
import { labels } from './services/serviceSpec.ts'

it('preserves everything except the cause when serialized', () => {
  const error = new AppError('ssh.hostKeyUnknown', 'Never met.', {
    details: { fingerprint: 'SHA256:x' },
    cause: new Error('inner'),
  })
  const serialized: unknown = JSON.parse(JSON.stringify(error.toData()))
  const restored = AppError.fromData(appErrorData.parse(serialized))
  expect(restored.toData()).toEqual(error.toData())
  expect(restored.hint).toBe(hints['ssh.hostKeyUnknown'])
  expect(JSON.stringify(serialized)).not.toContain('inner')
})

it('rejects an unknown code', () => {
  const data = { ...new AppError('internal', 'x').toData(), code: 'toString' }
  expect(appErrorData.safeParse(data).success).toBe(false)
})

it('reports the field of the first issue and lists all issues', () => {
  const schema = z.object({ ports: z.array(z.object({ target: z.number('Enter a port.') })), labels })
  const parsed = schema.safeParse({ ports: [{ target: 'x' }], labels: { 'a b': 'c' } })
  if (parsed.success) throw new Error('It was accepted.')
  const error = AppError.fromZod(parsed.error)
  expect(error).toMatchObject({ code: 'input.invalid', field: 'ports.0.target', message: 'Enter a port.' })
  expect(error.details?.['issues']).toEqual([
    { field: 'ports.0.target', message: 'Enter a port.' },
    { field: 'labels.a b', message: 'A key cannot contain spaces or “=”.' },
  ])
})

it('uses default messages if the schema has none', () => {
  const schema = z.object({
    availability: z.enum(['active', 'pause', 'drain']),
    mode: z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('replicated') }),
      z.object({ kind: z.literal('global') }),
    ]),
    name: z.string(),
    retries: z.number().int().min(0),
    at: z.number('Enter a port.'),
  })
  const issuesFor = (input: unknown) => {
    const parsed = schema.safeParse(input)
    if (parsed.success) throw new Error('It was accepted.')
    return AppError.fromZod(parsed.error).details?.['issues']
  }
  const invalid = { availability: 'off', mode: { kind: 'x' }, name: 7, retries: -1, at: '80' }
  expect(issuesFor(invalid)).toEqual([
    { field: 'availability', message: 'Use active, pause or drain.' },
    { field: 'mode.kind', message: 'Use replicated or global.' },
    { field: 'name', message: 'Use a string.' },
    { field: 'retries', message: 'Must be at least 0.' },
    { field: 'at', message: 'Enter a port.' },
  ])
  expect(issuesFor({ ...invalid, name: undefined, retries: 1.5 })).toEqual(
    expect.arrayContaining([
      { field: 'name', message: 'This field is required.' },
      { field: 'retries', message: 'Use a whole number.' },
    ]),
  )
})
