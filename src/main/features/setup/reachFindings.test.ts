// What is told of machines that do not reach each other, and at which of them.
import { describe, expect, it } from 'vitest'
import { reachProbe } from '../../../testing/setup/probesFixture.ts'
import { reachFindings } from './reachFindings.ts'

describe('who does not reach whom', () => {
  const nameOf = (id: string): string => id.replace('node:', '')

  it('is told at the sender, with the gravest reason and the remedies', () => {
    const remedy = {
      id: 'r',
      machineId: 'b',
      label: 'Open it',
      commands: ['ufw allow'],
      note: '',
      runnable: true,
    }
    const found = reachFindings(
      ['a', 'b', 'c'],
      [
        reachProbe('a', 'b', 'data', { state: 'blocked', remedies: [remedy] }),
        reachProbe('a', 'c', 'manage', { state: 'blocked', remedies: [remedy] }),
        reachProbe('b', 'a', 'data'),
        reachProbe('c', 'a', 'data', { state: 'unknown', reason: 'There is no tool to listen with.' }),
      ],
      nameOf,
    )
    expect(found.get('a')).toMatchObject({
      severity: 'blocking',
      text: 'Does not reach b and c on 4789/udp, 2377/tcp',
      reason: 'It could not join, or not stay a manager, without it.',
      remedies: [remedy],
    })
    expect(found.get('b')?.severity).toBe('fine')
    expect(found.get('c')).toMatchObject({
      severity: 'warning',
      text: 'Not tried whether it reaches a on 4789/udp',
      reason: 'There is no tool to listen with.',
    })
  })

  it('names the program that has the port instead', () => {
    const reason = 'nginx on b holds 2377/tcp already.'
    const found = reachFindings(
      ['a', 'b'],
      [
        reachProbe('a', 'b', 'manage', { state: 'blocked', holder: 'nginx', reason }),
        reachProbe('b', 'a', 'data'),
      ],
      nameOf,
    )
    expect(found.get('a')).toMatchObject({ severity: 'blocking', reason })
  })

  it('is told at the new machine where a node of the swarm does not reach it', () => {
    const found = reachFindings(
      ['a'],
      [reachProbe('node:n1', 'a', 'data', { state: 'blocked' }), reachProbe('a', 'node:n1', 'data')],
      nameOf,
    )
    expect(found.get('a')?.text).toBe('Is not reached by n1 on 4789/udp')
  })

  it('is not told before all was tried', () => {
    expect(reachFindings(['a'], [reachProbe('a', 'b', 'data', { state: 'probing' })], nameOf).size).toBe(0)
  })
})
