import { expect, it } from 'vitest'
import { recommendPools } from './addressPools.ts'
import { parseInspectionOutput } from './probe/machine/parseInspectionOutput.ts'

it.each([
  ['addr 2: eth0    inet 10.20.0.7/24 scope global eth0', []],
  ['addr 2: eth0    inet 10.0.0.7/24 scope global secondary eth0', ['10.200.0.0/16']],
  ['addr 5: tun0    inet 10.0.3.2 peer 10.0.3.1/32 scope global tun0', ['10.200.0.0/16']],
  ['subnetRoute 10.0.0.0/8 via 10.9.0.1 dev eth1', ['172.28.0.0/16']],
  ['subnetRoute 0.0.0.0/1 via 10.8.0.1 dev tun0', []],
  ['dns nameserver 10.0.1.53', ['10.200.0.0/16']],
  ['dns nameserver 10.20.0.53', []],
  ['dns nameserver 127.0.0.53', []],
  ['dns nameserver 2001:db8::53', []],
])('recommends a pool for a server with %s', (output, pools) => {
  expect(recommendPools(parseInspectionOutput(output).facts.subnets ?? [], 24)).toEqual(pools)
})
