import { expect, test } from 'vitest'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { rawSpec } from './rawService.ts'

const sent = {
  Name: 'web',
  Labels: null,
  Mode: { Global: {} },
  TaskTemplate: { ContainerSpec: { Env: null, Mounts: null, NewField: 1 } },
  EndpointSpec: { Ports: [{ PublishMode: 'host' }] },
  NewSection: { Enabled: true },
}

test('a spec keeps unknown fields, and null for an empty list or map', () => {
  expect(rawSpec.parse(sent)).toEqual(sent)
})

test('reading a misspelled field does not compile', () => {
  const parsed = rawSpec.parse(sent)
  const spec: ServiceSpec = parsed

  expect(spec.EndpointSpec?.Ports?.[0]?.PublishMode).toBe('host')
  // @ts-expect-error The field is PublishMode.
  expect(spec.EndpointSpec?.Ports?.[0]?.PublishedMode).toBeUndefined()
  // @ts-expect-error The field is Labels.
  expect(parsed['Label']).toBeUndefined()
  // @ts-expect-error The field is Mounts.
  expect(parsed.TaskTemplate.ContainerSpec?.Mount).toBeUndefined()
})
