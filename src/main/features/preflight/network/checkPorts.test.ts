import { expect, it } from 'vitest'
import type { Json } from '#shared/util/json.ts'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'

const nodes = ['one', 'two'].map((id) => sampleNode({ id, hostname: id }))
const relay = (address: string) => ({ Labels: { 'swarmdeck.relay.ports': `${address}:80:web:80` } })
const publish = (PublishMode: string) => ({
  EndpointSpec: { Ports: [{ PublishedPort: 80, TargetPort: 80, PublishMode }] },
})
const specOn = (node: string | null, rest: object) => ({
  Name: 'web',
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: {
    ContainerSpec: { Image: 'web:1' },
    Placement: { Constraints: node ? [`node.hostname==${node}`] : [] },
  },
  ...rest,
})

async function codesOf(before: Json | null, after: Json, state = sampleState({ nodes })) {
  const services = [{ id: before && 's1', name: 'web', before, after, restarts: false, lookup: null }]
  return (await checkProposal({ services }, { state })).problems.map(({ code }) => code)
}

it.each([
  ['an ingress port', specOn('two', publish('ingress')), ['plan.portTaken']],
  ['a host port', specOn('one', publish('host')), ['plan.portHeld']],
  ['a host port on another node', specOn('two', publish('host')), []],
  ['another relay', specOn('one', relay('127.0.0.1')), ['plan.portHeld']],
  ['a relay on another address', specOn('one', relay('127.0.0.2')), []],
])('compares a relayed port with %s', async (_, spec, codes) => {
  const other = sampleService({
    name: 'relay',
    ports: [],
    labels: relay('127.0.0.1').Labels,
    constraints: ['node.hostname==one'],
  })
  expect(await codesOf(null, spec, sampleState({ nodes, services: [other] }))).toEqual(codes)
})

it.each([
  ['one', null, 'host', ['plan.hostPortMoves']],
  ['one', 'two', 'host', ['plan.hostPortMoves']],
  ['one', 'one', 'host', []],
  [null, 'one', 'host', []],
  ['removed', 'one', 'host', []],
  ['one', null, 'ingress', []],
])('checks a pin that changes from %s to %s with a port in %s mode', async (from, to, mode, codes) => {
  expect(await codesOf(specOn(from, publish('host')), specOn(to, publish(mode)))).toEqual(codes)
})

it('warns about a relay in Docker Desktop', async () => {
  const state = sampleState({ nodes: [sampleNode({ hostname: 'docker-desktop' })] })
  expect(await codesOf(null, specOn(null, relay('127.0.0.1')), state)).toEqual(['plan.relayInVm'])
  expect(await codesOf(null, specOn(null, publish('host')), state)).toEqual([])
})
