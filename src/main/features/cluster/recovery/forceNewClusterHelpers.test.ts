// @module-tag linux
import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { sampleNode } from '#testing/state/samples.ts'
import { describeOldAddressFix, describeRejoinSteps } from './forceNewClusterHelpers.ts'

describe('a manager restored on another server', () => {
  it('gets instructions with commands that detect the network interface', () => {
    const lines = describeOldAddressFix('node4', '10.0.0.12:2377', '10.0.0.14')
    expect(lines[0]).toBe('Docker still directs other managers to node4’s old address, 10.0.0.12.')
    expect(lines[1]).toContain('will then offer to update the address of node4')
    const manualCommand = lines[3] ?? ''
    expect(manualCommand).toMatch(/^on node4: sudo ip addr add 10\.0\.0\.12\/32 dev /)
    expect(lines.at(-1)).toMatch(/^on node4: sudo ip addr del 10\.0\.0\.12\/32 dev /)
    const script = manualCommand.replace('on node4: sudo ip addr add', 'echo')
    const stubbedScript = `ip() { printf '%s\\n' '1: lo inet 127.0.0.1/8' '2: eth7 inet 10.0.0.14/24'; }\n${script}`
    expect(execFileSync('sh', ['-c', stubbedScript], { encoding: 'utf8' }).trim()).toMatch(/dev eth7$/)
  })

  it('gets no instructions if its address is unchanged', () => {
    expect(describeOldAddressFix('node4', '10.0.0.14:2377', '10.0.0.14:2377')).toEqual([])
    expect(describeOldAddressFix('node4', '', '10.0.0.14')).toEqual([])
  })
})

it('writes valid commands for a manager with an IPv6 address', () => {
  const [, rejoin] = describeRejoinSteps([sampleNode({})], { known: false, expired: false, join: 'fd00::14' })
  expect(rejoin).toContain('[fd00::14]:2377')
  expect(describeOldAddressFix('node4', '[fd00::12]:2377', 'fd00::14')[3]).toContain('add fd00::12/128 dev')
})
