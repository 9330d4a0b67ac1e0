// A deploy must never replace working registry credentials with unverified ones.
import { expect, it } from 'vitest'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import { hasNewerCredentials, keepsCredentials } from './serviceRegistryCredentials.ts'
import { parseLiveService } from './readLiveSwarm.ts'
import { planServices } from '../plan/planServices.ts'
import { sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'

const running = (image: string) =>
  parseLiveService({
    ID: 's1',
    Version: { Index: 1 },
    Spec: { Name: 'shop_web', TaskTemplate: { ContainerSpec: { Image: image } } },
  })
const web = running('ghcr.io/shop/web:1@sha256:aa')
const found: ResolvedImage = { image: 'ghcr.io/shop/web:1@sha256:aa', platforms: null, warning: null }
const timedOut: ResolvedImage = { ...found, warning: 'its registry did not respond within 15 s' }
const refused: ResolvedImage = { ...found, isLoginRefused: true }

it.each([
  ['its image was not looked up', web, 'ghcr.io/shop/web:1', null],
  ['its new tag was not looked up', web, 'ghcr.io/shop/web:2', null],
  ['the registry did not respond', web, 'ghcr.io/shop/web:1', timedOut],
  ['the registry rejects them', web, 'ghcr.io/shop/web:1', refused],
  ['its new registry rejects them', web, 'registry.lab:5000/web:1', refused],
  ['it is new and the registry rejects them', null, 'ghcr.io/shop/web:1', refused],
])('a service does not get the stored credentials if %s', (_, live, image, lookedUp) => {
  expect(keepsCredentials(live, image, lookedUp)).toBe(true)
})

it.each([
  ['the registry has just accepted them', web, 'ghcr.io/shop/web:2', found],
  ['it moves to another registry', web, 'registry.lab:5000/web:1', null],
  ['it moves from a public image on the same registry', running('nginx'), 'acme/app:1', null],
  ['it is new, even if they are unverified', null, 'ghcr.io/shop/web:1', timedOut],
])('a service gets the stored credentials if %s', (_, live, image, lookedUp) => {
  expect(keepsCredentials(live, image, lookedUp)).toBe(false)
})

it('treats all names for Docker Hub as one registry', () => {
  expect(keepsCredentials(running('shop/web:1'), 'docker.io/shop/web:2', null)).toBe(true)
})

it('does not send credentials for the file’s image if the deploy keeps a manually changed image', () => {
  const spec = (image: string) => ({
    Name: 'shop_web',
    Labels: { 'com.docker.stack.image': 'registry.corp/web:1' },
    TaskTemplate: { ContainerSpec: { Image: image } },
  })
  const live = parseLiveService({ ID: 's1', Version: { Index: 1 }, Spec: spec('nginx:1') })
  const none = { networks: [], secrets: [], configs: [] }
  const external = { externalNetworks: [], externalSecrets: [], externalConfigs: [] }
  const services = [{ key: 'web', name: 'shop_web', spec: spec('registry.corp/web:1') }]
  const desired = planServices({
    requests: { ...none, ...external, services },
    live: { ...none, services: [live] },
    imageLookups: new Map(),
    deployed: {},
    resolveModeFor: () => 'changed',
    state: emptyClusterState({ state: 'idle' }),
    hasCredentials: () => null,
  })
  expect(desired).toMatchObject([
    { keepsLogin: true, spec: { TaskTemplate: { ContainerSpec: { Image: 'nginx:1' } } } },
  ])
})

it.each([
  ['keeps them if its task still has a temporary constraint', ['node.id==n1'], 'db:1', true],
  ['gets them if it restarts anyway', ['node.id==n1'], 'db:2', false],
  ['gets them if its task has the current constraints', [], 'db:1', false],
])('with new credentials, a service with local data %s', (_, constraints, image, keepsLogin) => {
  const none = { networks: [], secrets: [], configs: [] }
  const external = { externalNetworks: [], externalSecrets: [], externalConfigs: [] }
  const state = sampleState({
    services: [
      sampleService({ id: 's1', data: { written: ['data'], localVolumes: ['data'], hostPaths: [] } }),
    ],
    tasks: [sampleTask({ serviceId: 's1', storage: { sources: ['data'], constraints } })],
  })
  const desired = planServices({
    requests: {
      ...none,
      ...external,
      services: [{ key: 'web', name: 'shop_web', spec: running(image).spec }],
    },
    live: { ...none, services: [running('db:1')] },
    imageLookups: new Map(),
    deployed: {},
    resolveModeFor: () => 'always',
    state,
    hasCredentials: () => null,
    imagesToRenew: new Set([image]),
  })
  expect(desired).toMatchObject([{ keepsLogin, changes: !keepsLogin }])
})

const withLogin = { ...found, login: 'new' }

it('updates a service if only its credentials have changed', () => {
  const sentWith = (last: string) => (id: string, login: string) => (id === 's1' ? login === last : null)
  const isNewer = (last: string) => hasNewerCredentials(web, 'ghcr.io/shop/web:1', withLogin, sentWith(last))
  expect([isNewer('old'), isNewer('new')]).toEqual([true, false])
})

it.each([
  ['the service’s are unknown, as after a deploy from CI', web, withLogin, null],
  ['the registry rejects them', web, { ...withLogin, isLoginRefused: true }, false],
  ['the registry did not respond', web, { ...withLogin, warning: 'no answer' }, false],
  ['none are stored', web, { ...withLogin, login: null }, false],
  ['the image was not looked up', web, null, false],
])('does not renew credentials if %s', (_, live, lookedUp, isSame) => {
  expect(hasNewerCredentials(live, 'ghcr.io/shop/web:1', lookedUp, () => isSame)).toBe(false)
})
