import { expect, test } from 'vitest'
import { locationOf, readUnfinishedMoves, RELOCATING_LABEL, withLocation } from './shareLocation.ts'
import { shareMove } from '../model/data/networkShare.ts'

test.each([
  ['nfs', ':/a', 'rw,clientaddr=c,addr=old,hard', 'new:/b', ':/b', 'rw,clientaddr=c,addr=new,hard'],
  ['nfs4', 'old:/a', 'addr=old', 'fd00::5:/b', '[fd00::5]:/b', 'addr=fd00::5'],
  ['cifs', '//192.0.2.1/a', 'password=x', '//192.0.2.2/b', '//192.0.2.2/b', 'password=x'],
  ['cifs', '//192.0.2.1/a', 'password=x', '//new/b', '//new/b', 'addr=new,password=x'],
])('points %s %s (%s) at %s', (type, device, o, location, newDevice, newOptions) => {
  const options = withLocation({ type, device, o }, location)
  expect(options).toEqual({ type, device: newDevice, o: newOptions })
  expect(locationOf(options)).toBe(location)
})

test('the option addr decides the server', () => {
  expect(locationOf({ type: 'cifs', device: '//nas/Team/', o: 'addr=192.0.2.2' })).toBe('//192.0.2.2/team')
})

test.each(['nas', '/srv', ':/srv', '//nas', 'nfs://nas/srv', 'nas,soft:/srv'])(
  '%s is not a location',
  (location) => {
    expect(shareMove.safeParse({ name: 'data', location }).success).toBe(false)
  },
)

test('a label cannot suggest a move of another service’s volume', () => {
  const labels = { [RELOCATING_LABEL]: JSON.stringify([{ name: 'own' }, { name: 'other' }]) }
  expect(readUnfinishedMoves(labels, ['own'])).toEqual([{ name: 'own' }])
})
