// Whose registry login a deploy gives a service: a login that works is never replaced by one that nobody checked.
import { expect, it } from 'vitest'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import type { ResolvedImage } from '../../core/images/resolveImage.ts'
import { isLoginNewer, keepsLogin } from './keepsLogin.ts'
import { liveService } from './liveStack.ts'
import { planServices } from './planServices.ts'

const running = (image: string) =>
  liveService({
    ID: 's1',
    Version: { Index: 1 },
    Spec: { Name: 'shop_web', TaskTemplate: { ContainerSpec: { Image: image } } },
  })
const web = running('ghcr.io/shop/web:1@sha256:aa')
const found: ResolvedImage = { image: 'ghcr.io/shop/web:1@sha256:aa', platforms: null, warning: null }
const silent: ResolvedImage = { ...found, warning: 'its registry did not answer within 15 s' }
const refused: ResolvedImage = { ...found, isLoginRefused: true }

it.each([
  ['its image was not looked up', web, 'ghcr.io/shop/web:1', null],
  ['not even a new tag was looked up', web, 'ghcr.io/shop/web:2', null],
  ['the registry did not answer', web, 'ghcr.io/shop/web:1', silent],
  ['the registry refuses the one known here', web, 'ghcr.io/shop/web:1', refused],
  ['another registry refuses the one known here', web, 'registry.lab:5000/web:1', refused],
  ['it would be a new service, and the registry refuses the login', null, 'ghcr.io/shop/web:1', refused],
])('a service is not given the login known here where %s', (_, live, image, lookedUp) => {
  expect(keepsLogin(live, image, lookedUp)).toBe(true)
})

it.each([
  ['the registry has just taken it', web, 'ghcr.io/shop/web:2', found],
  ['its own is for another registry', web, 'registry.lab:5000/web:1', null],
  ['its own image is a public one of that registry', running('nginx'), 'acme/app:1', null],
  ['it is new, whether anybody checked it or not', null, 'ghcr.io/shop/web:1', silent],
])('a service is given the login known here where %s', (_, live, image, lookedUp) => {
  expect(keepsLogin(live, image, lookedUp)).toBe(false)
})

it('Docker Hub is one registry, however an image names it', () => {
  expect(keepsLogin(running('shop/web:1'), 'docker.io/shop/web:2', null)).toBe(true)
})

it('an image that somebody changed by hand, and that the deploy leaves, is not given the login for the one of the file', () => {
  const spec = (image: string) => ({
    Name: 'shop_web',
    Labels: { 'com.docker.stack.image': 'registry.corp/web:1' },
    TaskTemplate: { ContainerSpec: { Image: image } },
  })
  const live = liveService({ ID: 's1', Version: { Index: 1 }, Spec: spec('nginx:1') })
  const none = { networks: [], secrets: [], configs: [] }
  const external = { externalNetworks: [], externalSecrets: [], externalConfigs: [] }
  const services = [{ key: 'web', name: 'shop_web', spec: spec('registry.corp/web:1') }]
  const { wanted } = planServices(
    { ...none, ...external, services },
    { ...none, services: [live] },
    new Map(),
    {},
    () => 'changed',
    emptyClusterState({ state: 'idle' }),
    () => null,
  )
  expect(wanted).toMatchObject([
    { keepsLogin: true, spec: { TaskTemplate: { ContainerSpec: { Image: 'nginx:1' } } } },
  ])
})

const withLogin = { ...found, login: 'new' }

it('a service is sent for its login alone where that is another than it was last sent with from here', () => {
  const sentWith = (last: string) => (id: string, login: string) => (id === 's1' ? login === last : null)
  const isNewer = (last: string) => isLoginNewer(web, 'ghcr.io/shop/web:1', withLogin, sentWith(last))
  expect([isNewer('old'), isNewer('new')]).toEqual([true, false])
})

it.each([
  ['it is not known what it was sent with, as where CI deployed it', web, withLogin, null],
  ['the registry refuses the one known here', web, { ...withLogin, isLoginRefused: true }, false],
  ['the registry did not answer', web, { ...withLogin, warning: 'no answer' }, false],
  ['none is known here', web, { ...withLogin, login: null }, false],
  ['it was not looked up', web, null, false],
])('and not where %s', (_, live, lookedUp, isSame) => {
  expect(isLoginNewer(live, 'ghcr.io/shop/web:1', lookedUp, () => isSame)).toBe(false)
})
