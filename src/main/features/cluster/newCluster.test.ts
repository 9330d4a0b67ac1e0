import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { oldAddressInWords } from './newCluster.ts'

describe('a manager restored on another server', () => {
  it('gets instructions with commands that detect the network interface', () => {
    const words = oldAddressInWords('node4', '10.0.0.12:2377', '10.0.0.14')
    expect(words[0]).toBe('Docker still gives other managers the old address of node4, 10.0.0.12.')
    expect(words[1]).toContain('offers to update the address of node4')
    const byHand = words[3] ?? ''
    expect(byHand).toMatch(/^on node4: sudo ip addr add 10\.0\.0\.12\/32 dev /)
    expect(words.at(-1)).toMatch(/^on node4: sudo ip addr del 10\.0\.0\.12\/32 dev /)
    const script = byHand.replace('on node4: sudo ip addr add', 'echo')
    const played = `ip() { printf '%s\\n' '1: lo inet 127.0.0.1/8' '2: eth7 inet 10.0.0.14/24'; }\n${script}`
    expect(execFileSync('sh', ['-c', played], { encoding: 'utf8' }).trim()).toMatch(/dev eth7$/)
  })

  it('gets no instructions if its address is unchanged', () => {
    expect(oldAddressInWords('node4', '10.0.0.14:2377', '10.0.0.14:2377')).toEqual([])
    expect(oldAddressInWords('node4', '', '10.0.0.14')).toEqual([])
  })
})
