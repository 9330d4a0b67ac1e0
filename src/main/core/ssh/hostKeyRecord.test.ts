// Tests the entries that can confirm a key although they are not saved for the host and port.
import { expect, it } from 'vitest'
import { buildHostKeyRecord } from './hostKeys.ts'
import { parseKnownHosts } from './knownHosts.ts'

const key = { type: 'ssh-ed25519', base64: 'AAAA', fingerprint: '' }
const parse = (line: string) => parseKnownHosts(line, 'known_hosts')

it.each([
  ['node ssh-ed25519 AAAA', '', 'known'],
  ['other ssh-ed25519 AAAA', '', 'unknown'],
  ['#other,node ssh-ed25519 AAAA', '', 'unknown'],
  ['', '[node]:2222 ssh-ed25519 AAAA', 'known'],
  ['', '[node]:2222 ssh-ed25519 BBBB', 'unknown'],
  ['', '[other]:2222 ssh-ed25519 AAAA', 'unknown'],
  ['', '@revoked [node]:2222 ssh-ed25519 AAAA', 'unknown'],
])('with the entry %j and the fallback entry %j, the key of node:2222 is %s', (entry, fallback, kind) => {
  const record = buildHostKeyRecord(parse(entry), { host: 'node', port: 2222 }, [], parse(fallback))
  expect(record.verdict(key).kind).toBe(kind)
})
