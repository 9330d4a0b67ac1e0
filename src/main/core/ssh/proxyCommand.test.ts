import { expect, it, vi } from 'vitest'
import * as processes from '../platform/processes.ts'
import { openProxy } from './proxyCommand.ts'

it.each(['a;b', '$(a)', '`a`', 'a b', 'a\nb', "a'b", '-a'])(
  'starts no command for the host or user %j',
  (text) => {
    vi.spyOn(processes, 'startProcess').mockImplementation(() => expect.fail('A process was started.'))
    for (const field of ['host', 'user']) {
      const target = { name: 'node', host: 'node', port: 22, user: 'ops', [field]: text }
      expect(() => openProxy('true', target, { env: {}, platform: 'linux' })).toThrow(
        'unsupported characters',
      )
    }
  },
)
