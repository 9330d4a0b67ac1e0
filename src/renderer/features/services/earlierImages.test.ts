import { expect, it } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { findEarlierImages } from './earlierImages.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'

const update = (day: number, attributes: Record<string, string>): SwarmEvent => ({
  id: String(day),
  at: `2026-01-0${day}T10:00:00.000Z`,
  type: 'service',
  action: 'update',
  actorId: 's1',
  actorName: 'web',
  text: 'updated',
  tone: 'busy',
  attributes,
})
const image = (day: number, old: number, next: number) =>
  update(day, { 'image.old': `web:${old}`, 'image.new': `web:${next}` })
const images = (events: readonly SwarmEvent[], current: string) =>
  findEarlierImages(events, current).map((each) => each.image)

it('lists the images older than the one that a rollback restores', () => {
  const events = [
    image(1, 1, 2),
    image(2, 2, 3),
    image(3, 3, 4),
    update(4, { 'updatestate.new': 'completed' }),
  ]
  expect(images(events, 'web:4')).toEqual(['web:2', 'web:1'])
  expect(findEarlierImages(events, 'web:4')[0]?.until).toBe('2026-01-02T10:00:00.000Z')
})

it('lists the previous image if the last update did not change the image', () => {
  const scaled = update(3, { 'replicas.old': '1', 'replicas.new': '2' })
  expect(images([image(1, 1, 2), scaled], 'web:2')).toEqual(['web:1'])
})

it('omits a build that no node has', () => {
  const build = (id: string) => `127.0.0.1:47271/shop_build@sha256:${id.repeat(64)}`
  const events = ['a', 'b', 'c'].map((id, day) =>
    update(day + 1, { 'image.old': build(id), 'image.new': '' }),
  )
  const nodes = [{ labels: { [parseBuiltImage(build('a'))?.label ?? '']: 'true' } }]
  expect(findEarlierImages(events, build('d'), nodes).map((each) => each.image)).toEqual([build('a')])
})
