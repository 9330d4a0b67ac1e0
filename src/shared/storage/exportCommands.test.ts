import { expect, test } from 'vitest'
import { buildExportCommands } from './exportCommands.ts'

const nodesAt = (...addresses: string[]) => addresses.map((address) => ({ address, manager: null }))

test('exports the folder to each node, and opens the port only to the nodes', () => {
  const manager = { leader: true, reachability: 'reachable', address: '[fd00::1]:2377' } as const
  const nodes = [{ address: '0.0.0.0', manager }, ...nodesAt('10.0.0.2', '10.0.0.2', '')]
  const { commands, hasPublicAddress } = buildExportCommands(' /srv//app/ ', nodes)
  expect(commands).toContain(
    "echo '/srv/app -rw,sync,no_subtree_check,no_root_squash fd00::1 10.0.0.2' | sudo tee /etc/exports.d/swarmdeck-srv+app.exports",
  )
  expect(commands.at(-1)).toContain('for ip in fd00::1 10.0.0.2; do sudo ufw allow from $ip')
  expect(hasPublicAddress).toBe(false)
})

test.each(['203.0.113.5', '2001:db8::5'])('reports the public address %s', (address) => {
  expect(buildExportCommands('', nodesAt('10.0.0.2', address)).hasPublicAddress).toBe(true)
})

test.each(['/', '//etc/', '/var/lib/docker', '/home/ann', '/srv/../etc', '/srv/a b', "/srv/a'b", 'srv'])(
  'has no commands for %s',
  (path) => {
    expect(buildExportCommands(path, nodesAt('10.0.0.2'))).toMatchObject({
      commands: [],
      problem: expect.stringContaining('/srv/swarm'),
    })
  },
)

test.each(['/data', '/var/nfs', '/home/ann/share', '/library'])('accepts %s', (path) => {
  expect(buildExportCommands(path, nodesAt('10.0.0.2')).problem).toBeNull()
})

test('never exports to every host', () => {
  expect(buildExportCommands('', nodesAt('0.0.0.0', '*')).commands).toEqual([])
})
