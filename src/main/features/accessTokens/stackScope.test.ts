import { expect, it, onTestFinished } from 'vitest'
import type { StackResource } from '#shared/access/stackScope.ts'
import type { AppError } from '#shared/errors.ts'
import { bodiesByPath, errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { stub } from '#testing/stub.ts'
import { createStackScope } from './stackScope.ts'

const signal = new AbortController().signal
const labelsOf = (stack: string | null) => (stack === null ? {} : { 'com.docker.stack.namespace': stack })
const services = [
  { id: 'id-shop_web', name: 'shop_web', stack: 'shop', networks: ['id-shared', 'id-shop_net'] },
  { id: 'id-shop_eu_web', name: 'shop_eu_web', stack: 'shop_eu', networks: ['shared'] },
  { id: 'id-shop_fake', name: 'shop_fake', stack: null, networks: [] },
]
const networks = [
  { id: 'id-shop_net', name: 'shop_net', stack: 'shop' },
  { id: 'id-shared', name: 'shared', stack: null },
  { id: 'id-shop_other', name: 'shop_other', stack: 'other' },
]
const volumes = [
  { name: 'mine', stack: null, services: [services[0]] },
  { name: 'shared', stack: 'shop', services },
  { name: 'borrowed', stack: 'other', services: [services[0]] },
  { name: 'shop_unused', stack: null, services: [] },
]
const state = {
  services: new Map(services.map((each) => [each.id, each])),
  networks: new Map(networks.entries()),
}
const ruleOn = (...ids: string[]) => ({ parts: ids.map((id) => ({ kind: 'service', id })) })
const rules = { own: ruleOn('shop_web'), mixed: ruleOn('shop_web', 'shop_eu_web'), global: { parts: null } }

const respond = bodiesByPath({
  '/networks': networks.map(({ id, name, stack }) => ({
    Id: id,
    Name: name,
    Scope: 'swarm',
    Labels: labelsOf(stack),
  })),
  ...Object.fromEntries(
    services.flatMap(({ id, name, stack }) => {
      const raw = rawService(name, 1)
      const service = { ...raw, Spec: { ...raw.Spec, Labels: labelsOf(stack) } }
      return [
        [`/services/${id}`, service],
        [`/services/${name}`, service],
        [`/tasks/${name}.1`, rawTask(name, 1, 'node1')],
      ]
    }),
  ),
})

function createScope() {
  const connect = async () => {
    const docker = await fakeEngine((request) => respond(request) ?? errorResponse(404, 'not found'))
    onTestFinished(() => docker.close())
    return docker.engine
  }
  return createStackScope(
    ['shop'],
    stub({
      clusters: {
        engine: connect,
        snapshot: (id: string) => (id === 'a' ? state : null),
        get: () => ({ feed: { synced: async () => state } }),
      },
      volumes: async () => volumes,
      findResource: (_: string, id: keyof typeof rules) => rules[id],
    }),
  )
}

const parse = (text: string): StackResource[] =>
  text.split(', ').map((each) => stub({ kind: each.split(' ')[0], id: each.split(' ')[1] }))

it.each([
  ['stack shop, service shop_web, task shop_web.1, network shop_net, volume mine, rule own', 'change'],
  ['network shared', 'see'],
  ['volume shared', 'see'],
  ['volume borrowed', 'see'],
  ['stack shop_eu', 'nothing'],
  ['service shop_web, service shop_eu_web', 'nothing'],
  ['service shop_fake', 'nothing'],
  ['service shop_missing', 'nothing'],
  ['task shop_eu_web.1', 'nothing'],
  ['network id-shop_other', 'nothing'],
  ['network shop_missing', 'nothing'],
  ['volume shop_unused', 'nothing'],
  ['rule own, rule mixed', 'nothing'],
  ['rule global', 'nothing'],
])('for %s, a token of the stack shop may: %s', async (resources, max) => {
  const check = (mode: 'see' | 'change') =>
    createScope()
      .check('a', parse(resources), mode, signal)
      .then(
        () => 'allowed',
        ({ code }: AppError) => code.replace(/^(access.denied|engine.notFound)$/, 'refused'),
      )
  expect(await check('see')).toBe(max === 'nothing' ? 'refused' : 'allowed')
  expect(await check('change')).toBe(max === 'change' ? 'allowed' : 'refused')
})

it.each([
  ['service id-shop_web, service shop_removed, secret shop_db_key, stack shop', true],
  ['stack shop, stack other', false],
  ['service shop_fake', false],
  ['service shop_us_removed', false],
  ['network shop_other', false],
  ['secret shop_eu_key', false],
  ['secret shopping', false],
])('shows history about %s: %s', (resources, isShown) => {
  expect(createScope().has('a', parse(resources))).toBe(isShown)
})

it('shows and allows nothing in an unknown cluster', async () => {
  expect(createScope().has('b', parse('service shop_web'))).toBe(false)
  await expect(createScope().check(null, parse('service shop_web'), 'see', signal)).rejects.toThrow(
    'no service',
  )
})

it('shows history about an object without the stack’s prefix only after the token has changed it', async () => {
  const scope = createScope()
  await scope.check('a', parse('volume mine'), 'see', signal)
  expect(scope.has('a', parse('volume mine'))).toBe(false)
  await scope.check('a', parse('volume mine'), 'change', signal)
  expect(scope.has('a', parse('volume mine'))).toBe(true)
})
