import { describe, expect, it } from 'vitest'
import {
  chooseAdvertiseAddress,
  adaptAddresses,
  hostOf,
  portOf,
  parseSavedAddresses,
} from './savedSwarmAddresses.ts'

const saved = { listen: '0.0.0.0:2377', advertise: '10.0.0.11:2377', dataPath: '' }

describe('saved swarm addresses', () => {
  it('are split into host and port, for IPv4, IPv6 and interface names', () => {
    expect(['10.0.0.11:2377', '10.0.0.11', '[::1]:2377', 'fd00::1', 'eth1:2378'].map(hostOf)).toEqual([
      '10.0.0.11',
      '10.0.0.11',
      '::1',
      'fd00::1',
      'eth1',
    ])
    expect(['10.0.0.11:2378', '10.0.0.11', '[::1]:2379', 'fd00::a:1'].map(portOf)).toEqual([
      '2378',
      '2377',
      '2379',
      '2377',
    ])
  })

  it('are parsed from the state file', () => {
    const text = '{"LocalAddr":"","ListenAddr":"10.0.0.11:2377","DataPathPort":4790}'
    expect(parseSavedAddresses(text)).toEqual({ listen: '10.0.0.11:2377', advertise: '', dataPath: '' })
    expect(parseSavedAddresses('{')).toBeNull()
    expect(parseSavedAddresses('[]')).toBeNull()
  })

  it('fall back to all interfaces and the same port on a different host', () => {
    const localAddresses = ['10.0.0.14']
    expect(
      adaptAddresses(
        { ...saved, listen: '10.0.0.11:2378', dataPath: '10.0.0.11' },
        localAddresses,
        '10.0.0.14',
      ),
    ).toEqual({
      listen: '0.0.0.0:2378',
      advertise: '10.0.0.14',
      dataPath: '',
    })
    expect(adaptAddresses({ ...saved, listen: '' }, localAddresses, '10.0.0.14').listen).toBe('0.0.0.0:2377')
  })

  it('are unchanged on a host that has them', () => {
    const localAddresses = ['10.0.0.11', 'fd00::1']
    for (const listen of ['10.0.0.11:2378', '0.0.0.0:2377', '[::]:2377', '[fd00::1]:2377']) {
      expect(adaptAddresses({ ...saved, listen }, localAddresses, '10.0.0.11').listen).toBe(listen)
    }
    expect(adaptAddresses({ ...saved, dataPath: '10.0.0.11' }, localAddresses, 'x').dataPath).toBe(
      '10.0.0.11',
    )
  })

  it('advertise the requested address, then the previous address, then the default interface’s address', () => {
    expect(chooseAdvertiseAddress('10.9.9.9', '10.0.0.11', ['10.0.0.11'])).toBe('10.9.9.9')
    expect(chooseAdvertiseAddress(undefined, '10.0.0.11', ['192.168.0.2', '10.0.0.11'])).toBe('10.0.0.11')
    expect(chooseAdvertiseAddress(undefined, '10.0.0.11', ['192.168.0.2', '10.0.0.14'])).toBe('192.168.0.2')
    expect(chooseAdvertiseAddress(undefined, '10.0.0.11', [])).toBeNull()
  })
})
