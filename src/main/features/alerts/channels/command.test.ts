import { expect, test } from 'vitest'
import { runCommand } from './command.ts'

test('the error of a failed alert omits the output, because viewers can read it', async () => {
  const message = { cluster: 'prod', state: 'firing', text: '', url: null, alerts: [], total: 0 } as const
  await expect(runCommand('echo TOKEN && exit 3', message)).rejects.toThrow(
    /^The command exited with code 3\.$/,
  )
})
