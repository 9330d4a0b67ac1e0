import { buffer } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { byId, manager, nodeOf } from '../../../../testing/services/swarmFixtures.ts'
import { preparePostgresDump } from '../databases/loadDatabase.ts'
import { pinConstraints } from './restorePlan.ts'

describe('the constraints of a service whose data is restored on node2', () => {
  const [node1, node2] = [manager('node1', { state: 'down' }), nodeOf('node2', { labels: { disk: 'ssd' } })]
  const nodes = byId([node1, node2, nodeOf('node3')])
  it.each([
    ['pin it to node2 if it had none', [], ['node.hostname==node2']],
    ['drop the lost node', ['node.hostname==node1'], ['node.hostname==node2']],
    ['are unchanged if only node2 meets them', ['node.labels.disk==ssd'], ['node.labels.disk==ssd']],
    [
      'are kept if node2 meets them',
      ['node.role==worker', 'node.labels.zone==a'],
      ['node.role==worker', 'node.hostname==node2'],
    ],
  ])('%s', (_, before, after) => expect(pinConstraints(node2, before, { nodes })).toEqual(after))
})

describe('preparePostgresDump', () => {
  const dump = (name: string, role: string): string =>
    `-- Superuser: ${name}\n--\nCREATE ROLE ${role};\nALTER ROLE ${role} WITH SUPERUSER;\nCREATE ROLE reader;\n\\connect shop\nCREATE ROLE ${role};\n`
  it.each([
    ['app', 'app'],
    ['Müller "x"', '"Müller ""x"""'],
  ])('omits the role that the server is initialized with: %s', async (name, role) => {
    const text = Buffer.from(dump(name, role))
    // Chunk boundaries must not matter.
    const chunks = async function* () {
      for (let offset = 0; offset < text.length; offset += 7) yield text.subarray(offset, offset + 7)
    }
    const { superuser, data } = await preparePostgresDump(chunks())
    expect(superuser).toBe(name)
    const output = (await buffer(data)).toString()
    // Only the first CREATE ROLE is removed. The same text inside table data must be preserved.
    expect(output).toBe(dump(name, role).replace(`CREATE ROLE ${role};\n`, ''))
  })
})
