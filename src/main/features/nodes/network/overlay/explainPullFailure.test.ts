import { expect, it } from 'vitest'
import { describePullFailure } from './explainPullFailure.ts'

it.each([
  [
    'Get "https://registry-1.docker.io/v2/": dial tcp: lookup registry-1.docker.io on 10.0.0.2:53: no such host',
    'its DNS cannot resolve registry-1.docker.io',
  ],
  [
    'Get "https://registry-1.docker.io/v2/": dial tcp 44.1.2.3:443: i/o timeout',
    'it cannot reach the registry at 44.1.2.3:443',
  ],
  ['pull access denied for nope.', 'pull access denied for nope'],
])('%s', (message, expected) => expect(describePullFailure(message)).toBe(expected))
