// Compares the requests for a redeploy with those recorded from the Docker CLI.
import { describe, expect, it } from 'vitest'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { corpusSource } from '#testing/compose/corpus/corpusSource.ts'
import { sortRequests } from '#testing/compose/corpus/recordCliRequests.ts'
import type { RecordedRequest } from '#testing/compose/corpus/recordingEngine.ts'
import { digests, scenarios, secondDeploys } from '#testing/compose/corpus/updates.ts'
import { loadStack } from '../loadStack.ts'
import { type Json, stackRequests } from '../buildDeployRequests.ts'
import { withObjectIds } from './secretsAndConfigs.ts'
import {
  type LiveObject,
  shouldResolveImage,
  type ImageLookup,
  objectChange,
  objectRequest,
  sameValue,
  serviceRequest,
  type SpecRequest,
} from './updateSpec.ts'

const apiVersion = '1.51'
const desiredRequests = () => {
  const { file } = loadStack(corpusSource('updates', 'second'))
  if (file === null) throw new Error('second.yml cannot be loaded')
  return stackRequests(file, 's', apiVersion)
}

const findByName = (list: readonly LiveObject[], name: string): LiveObject | null =>
  list.find(({ Spec }) => Spec['Name'] === name) ?? null

const toRecorded = (kind: string, request: SpecRequest): RecordedRequest => ({
  method: 'POST',
  path: request.kind === 'create' ? `/${kind}/create` : `/${kind}/${request.id}/update`,
  query: request.kind === 'create' ? {} : { version: String(request.version) },
  body: request.body,
})

/** Fakes a registry lookup, in the format that the service actions return. */
function lookUp(image: string, gone: readonly string[]): ImageLookup {
  const digest = gone.includes(image) ? undefined : digests[image]
  return digest === undefined
    ? { image, platforms: null }
    : {
        image: `${image}@${digest}`,
        platforms: [
          { Architecture: 'amd64', OS: 'linux' },
          { Architecture: '', OS: 'linux' },
        ],
      }
}

/** The CLI omits an empty architecture. */
const omitEmptyArchitecture = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value).replaceAll('"Architecture":"",', ''))

describe('a second deploy', () => {
  it.each(scenarios)('$name, as the docker CLI does', ({ name, resolveImage, gone }) => {
    const recorded = secondDeploys()[name]!
    const { services, secrets, configs } = recorded.live
    const file = desiredRequests()
    const ids = {
      secrets: Object.fromEntries(file.secrets.map((each) => [each.name, `secret-id-of-${each.name}`])),
      configs: Object.fromEntries(file.configs.map((each) => [each.name, `config-id-of-${each.name}`])),
    }
    const lookups: string[] = []
    const requests = [
      ...file.secrets.map(({ name: key, body }) =>
        toRecorded('secrets', objectRequest(findByName(secrets, key), body)),
      ),
      ...file.configs.map(({ name: key, body }) =>
        toRecorded('configs', objectRequest(findByName(configs, key), body)),
      ),
      ...file.services.map(({ name: key, spec }) => {
        const current = findByName(services, key)
        const image = imageOf(spec)
        const needsLookup = shouldResolveImage(current, spec, resolveImage)
        if (needsLookup) lookups.push(image)
        const lookup = needsLookup ? lookUp(image, gone ?? []) : null
        return toRecorded('services', serviceRequest(current, withObjectIds(spec, ids), resolveImage, lookup))
      }),
    ]
    expect(lookups.toSorted()).toEqual(recorded.lookups)
    const posted = recorded.requests.filter(({ method }) => method === 'POST')
    expect(omitEmptyArchitecture(sortRequests(requests))).toEqual(posted)
  })

  it('prunes only services, before sending anything else', () => {
    const { order, requests } = secondDeploys()['prunes']!
    expect(order).toEqual(['DELETE services', 'POST secrets', 'POST configs', 'POST services'])
    expect(requests.filter(({ method }) => method === 'DELETE').map(({ path }) => path)).toEqual([
      '/services/service-id-of-s_old',
    ])
  })
})

describe('objectChange', () => {
  const liveObject = (Spec: Json): LiveObject => ({ ID: 'id', Version: { Index: 1 }, Spec })

  it('detects changed labels', () => {
    const current = liveObject({ Name: 's_key', Labels: { a: '1' } })
    expect(objectChange('secret', current, { Name: 's_key', Labels: { a: '2' }, Data: 'eA==' })).toEqual({
      labels: true,
      data: null,
      driver: false,
    })
  })

  it('detects changed config data', () => {
    const current = liveObject({ Name: 's_conf', Labels: {}, Data: 'YQ==' })
    expect(objectChange('config', current, { Name: 's_conf', Data: 'Yg==' }).data).toBe(true)
    expect(objectChange('config', current, { Name: 's_conf', Data: 'YQ==' })).toEqual({
      labels: false,
      data: false,
      driver: false,
    })
  })
})

describe('sameValue', () => {
  it('ignores key order and treats null as absent', () => {
    expect(sameValue({ a: 1, b: [{ c: null }] }, { b: [{}], a: 1 })).toBe(true)
    expect(sameValue({ a: 0 }, {})).toBe(false)
    expect(sameValue([1, 2], [2, 1])).toBe(false)
  })
})
