import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import { getStateForCaller } from './scopedState.ts'

const byId = <T extends { id: string }>(...all: T[]) => new Map(all.map((each) => [each.id, each]))

it('removes everything about other stacks from the state that a stack’s token sees', () => {
  const ids = ['own', 'hidden']
  const state = {
    services: byId(
      ...ids.map((id) => ({
        id,
        stack: id,
        networks: [`${id}-net`],
        data: { localVolumes: [], shares: [id] },
      })),
    ),
    tasks: byId(...ids.map((id) => ({ id, serviceId: id }))),
    networks: byId(...ids.map((id) => ({ id: `${id}-net`, stack: null }))),
    taskStates: byId(...ids.map((id) => ({ id }))),
    pressures: ids.map((id) => ({ id, kind: 'memory' })),
    shares: [{ volumes: ids }, { server: 'hidden', volumes: ['hidden'] }],
    sites: ids.map((serviceId) => ({ serviceId })),
    unfinishedDeploys: ids.map((stack) => ({ stack })),
    brokenRoutes: ['hidden'],
    backups: ['hidden'],
  }
  const visible = getStateForCaller(stub({ access: { stacks: { names: new Set(['own']) } } }), stub(state))
  const keysWith = (word: string) =>
    Object.entries(visible).flatMap(([key, value]) =>
      JSON.stringify(value instanceof Map ? [...value] : value).includes(word) ? key : [],
    )
  expect(keysWith('hidden')).toEqual([])
  expect(keysWith('own')).toEqual(Object.keys(state).slice(0, -2))
})
