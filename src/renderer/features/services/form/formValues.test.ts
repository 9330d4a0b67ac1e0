import { describe, expect, it } from 'vitest'
import { emptyForm, describeMissingFields, toDraft, type FormValues } from './formValues.ts'

const valid: FormValues = { ...emptyForm, name: 'web', image: 'nginx:1.27' }
const errorsOf = (change: Partial<FormValues>) => {
  const result = toDraft({ ...valid, ...change })
  return 'errors' in result ? result.errors : {}
}

describe('the create form', () => {
  it('needs only a name and an image', () => {
    expect(toDraft(valid)).toMatchObject({
      draft: { name: 'web', mode: { kind: 'replicated', replicas: 1 }, update: null },
    })
    expect(Object.keys(errorsOf({ name: '', image: '' })).sort()).toEqual(['image', 'name'])
  })

  it('lists the missing fields', () => {
    const describeMissing = (change: Partial<FormValues>) =>
      describeMissingFields(errorsOf(change), { ...valid, ...change })
    const port = { published: '', target: '', protocol: 'tcp', mode: 'ingress' } as const
    expect(describeMissing({ name: '', image: '' })).toBe('name and image are set')
    expect(describeMissing({ ports: [port, port] })).toBe('the container port is set')
    expect(describeMissing({ limits: { ...emptyForm.limits, nanoCpus: 'two' } })).toBe(
      'the CPU limit is valid',
    )
  })

  it.each([
    ['name', { name: 'a/b' }],
    ['name', { name: 'a b' }],
    ['image', { image: 'a b' }],
    ['image', { image: 'Nginx' }],
    ['replicas', { replicas: -1 }],
    ['replicas', { replicas: 1.5 }],
    ['replicas', { replicas: 'x' }],
    ['replicas', { replicas: '' }],
    ['replicas', { replicas: 1e9 }],
    ['limits.nanoCpus', { limits: { ...emptyForm.limits, nanoCpus: 'two' } }],
    ['limits.memoryBytes', { limits: { ...emptyForm.limits, memoryBytes: 'lots' } }],
    ['constraints.0', { constraints: ['node.labels.disk = ssd'] }],
    ['command', { command: '"open' }],
    ['env.0.name', { env: [{ name: 'A B', value: '' }] }],
    [
      'labels.1.key',
      {
        labels: [
          { key: 'a', value: '1' },
          { key: 'a', value: '2' },
        ],
      },
    ],
    ['ports.0.target', { ports: [{ published: 80, target: 70000, protocol: 'tcp', mode: 'ingress' }] }],
    ['ports.0.target', { ports: [{ published: 80, target: '', protocol: 'tcp', mode: 'ingress' }] }],
    [
      'mounts.0.target',
      { mounts: [{ type: 'volume', source: 'v', target: 'data', readOnly: false, size: '' }] },
    ],
    [
      'mounts.0.source',
      { mounts: [{ type: 'bind', source: 'rel', target: '/data', readOnly: false, size: '' }] },
    ],
    ['update.delayNs', { update: { ...emptyForm.update, set: true, delayNs: '10' } }],
    ['update.maxFailureRatio', { update: { ...emptyForm.update, set: true, maxFailureRatio: '120' } }],
    ['healthcheck.command', { healthcheck: { ...emptyForm.healthcheck, kind: 'command' } }],
  ] as const)('rejects an invalid value in the field %s', (field, change) => {
    expect(errorsOf(change as Partial<FormValues>)).toHaveProperty([field])
  })

  it('reports a duplicate published port on the second entry', () => {
    const port = { published: 80, target: 80, protocol: 'tcp', mode: 'ingress' } as const
    expect(errorsOf({ ports: [port, port] })).toHaveProperty(['ports.1.published'])
  })

  it('converts values to Docker’s units', () => {
    const result = toDraft({
      ...valid,
      limits: { ...emptyForm.limits, nanoCpus: '0.5', memoryBytes: '512MiB' },
      update: { ...emptyForm.update, set: true, delayNs: '10s', maxFailureRatio: '25' },
      mounts: [{ type: 'tmpfs', source: '', target: '/tmp', readOnly: false, size: '64m' }],
    })
    expect(result).toMatchObject({
      draft: {
        limits: { nanoCpus: 500_000_000, memoryBytes: 536870912 },
        update: { delayNs: 10e9, maxFailureRatio: 0.25 },
        mounts: [{ type: 'tmpfs', sizeBytes: 67108864 }],
      },
    })
  })

  it('does not validate replicas for a global service', () => {
    expect(toDraft({ ...valid, mode: 'global', replicas: 'x', maxPerNode: '' })).toHaveProperty('draft')
  })
})
