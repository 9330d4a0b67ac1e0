import { expect, it } from 'vitest'
import { checkManager } from './records/clusterRecord.ts'

// Docker 28.5 reported the first two errors for a corrupt log and a corrupt snapshot.
it.each([
  ['irreparable WAL error: walpb: crc mismatch', 'swarm.stateDamaged'],
  ['failed to open WAL: wal: file not found', 'swarm.stateDamaged'],
  ['WAL error cannot be repaired: unexpected EOF', 'swarm.stateDamaged'],
  ['failed to decrypt WAL: decryption error using NACL secretbox', 'swarm.stateDamaged'],
  ['failed to open WAL: open /var/lib/docker/swarm/raft/0.wal: read-only file system', 'engine.failed'],
  ['failed to open WAL: fileutil: file already locked', 'engine.failed'],
  ['rpc error: code = Unavailable', 'engine.failed'],
])('reports the Raft error “%s” as %s', (reason, code) => {
  const Swarm = { LocalNodeState: 'error', Error: `manager stopped: can't initialize raft node: ${reason}` }
  expect(() => checkManager({ Name: 'node1', Swarm })).toThrow(expect.objectContaining({ code }))
})
