import { describe, expect, it } from 'vitest'
import type { Json } from '#shared/util/json.ts'
import {
  findConflicts,
  computeEdits,
  mergePairs,
  rebaseBaseline,
  formatSettingValue,
} from './serviceEdits.ts'
import type { FormValues } from './formValues.ts'
import { toFormValues } from './specFormMapping.ts'

const names = { networks: [{ id: 'n1', name: 'back' }], secrets: [], configs: [] }
const spec: Json = {
  Name: 'web',
  Labels: { tier: 'front' },
  TaskTemplate: {
    ContainerSpec: {
      Image: 'registry:5000/web:1@sha256:aa',
      Env: ['LOG=info', 'PORT=80'],
      Args: ['sh', '-c', 'echo "hi there"'],
      Healthcheck: { Test: ['CMD', 'ok', 'a b'] },
    },
    Resources: { Limits: { MemoryBytes: 805306368, NanoCPUs: 250000000 } },
    Networks: [{ Target: 'n1' }],
  },
  Mode: { Replicated: { Replicas: 2 } },
}
const form = toFormValues(spec, names)
const edit = (change: Partial<FormValues>) => computeEdits(spec, { ...form, ...change }, names)

describe('editing an existing service', () => {
  it('produces no changes until a field is edited', () => {
    expect(edit({})).toEqual({ changes: [], errors: {} })
  })

  it.each<readonly [Partial<FormValues>, object]>([
    [{ image: 'web:2' }, { field: 'image', to: 'web:2', from: 'registry:5000/web:1@sha256:aa' }],
    [
      { limits: { ...form.limits, memoryBytes: '1 GiB' } },
      { field: 'limits.memoryBytes', from: 805306368, to: 2 ** 30 },
    ],
    [{ args: 'sh -c \'echo "hi there"\' x' }, { field: 'args', to: ['sh', '-c', 'echo "hi there"', 'x'] }],
    [{ networks: [] }, { field: 'networks', from: ['back'], to: [] }],
    [{ update: { ...form.update, delayNs: '1m30s' } }, { field: 'update.delayNs', from: null, to: 90e9 }],
    [
      { healthcheck: { ...form.healthcheck, kind: 'none' } },
      { field: 'healthcheck.test', from: ['CMD', 'ok', 'a b'], to: ['NONE'] },
    ],
    [{ env: form.env.slice(1) }, { field: 'env', name: 'LOG', from: 'info', to: null }],
    [
      { labels: [...form.labels, { key: 'a', value: '' }] },
      { field: 'labels', name: 'a', from: null, to: '' },
    ],
  ])('turns %o into one change', (edited, change) => {
    expect(edit(edited)).toEqual({ changes: [expect.objectContaining(change)], errors: {} })
  })

  it('produces no change for an equivalent value', () => {
    expect(edit({ limits: { ...form.limits, nanoCpus: '0.250', memoryBytes: '0.75GiB' } }).changes).toEqual(
      [],
    )
  })

  it('reports errors only on edited fields', () => {
    const port = { published: '70000', target: 80, protocol: 'tcp', mode: 'ingress' } as const
    expect(
      Object.keys(
        edit({
          limits: { ...form.limits, nanoCpus: 'two' },
          ports: [port],
          env: [...form.env, { name: 'LOG', value: '' }],
          constraints: ['disk=ssd'],
        }).errors,
      ).sort(),
    ).toEqual(['constraints.0', 'env.2.name', 'limits.nanoCpus', 'ports.0.published'])
    const invalid = { ...spec, TaskTemplate: { Placement: { Constraints: ['disk=ssd'] } } }
    expect(computeEdits(invalid, toFormValues(invalid, names), names).errors).toEqual({})
  })

  it('masks the previous value of a password', () => {
    const secret = { ...spec, TaskTemplate: { ContainerSpec: { Env: ['DB_PASSWORD=hush'] } } }
    const before = toFormValues(secret, names)
    const { changes } = computeEdits(secret, { ...before, env: [] }, names)
    expect(changes.map((each) => formatSettingValue(each, before))).toEqual(['••••••'])
  })
})

describe('when someone else changes the service', () => {
  const theirs = { ...spec, Mode: { Replicated: { Replicas: 9 } }, Labels: {} }

  it('reports a conflict only for settings that both sides changed', () => {
    const { changes } = edit({ replicas: 4, image: 'web:2' })
    const conflicts = findConflicts(theirs, changes, names)
    expect(conflicts).toEqual([{ field: 'replicas', from: 2, to: 4 }])
    const baseline = toFormValues(rebaseBaseline(theirs, changes, names), names)
    expect([baseline.replicas, baseline.labels, baseline.image]).toEqual([2, [], 'registry:5000/web:1'])
  })

  it('updates unedited pairs and keeps edited ones', () => {
    const pairs = (all: Record<string, string>, known = true) =>
      Object.entries(all).map(([key, value]) => ({ key, value, known }))
    const edited = [...pairs({ kept: 'mine', same: '1' }), ...pairs({ new: 'x' }, false)]
    const baseline = pairs({ kept: '1', same: '1', removed: '1' })
    const live = pairs({ kept: '2', same: '2', removed: '2', added: '2' })
    expect(mergePairs(edited, baseline, live)).toEqual([
      ...pairs({ kept: 'mine', same: '2', added: '2' }),
      ...pairs({ new: 'x' }, false),
    ])
  })
})
