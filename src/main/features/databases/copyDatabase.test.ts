import { buffer } from 'node:stream/consumers'
import { expect, it, vi } from 'vitest'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { runToEnd } from '#core/actions/steps.ts'
import * as backups from '../backups/index.ts'
import * as scratchContainers from '#core/containers/scratchContainers.ts'
import { copyDatabase } from './copyDatabase.ts'

it.each([
  ['postgres', null, 'The dump broke off.'],
  ['redis', null, 'The dump broke off.'],
  ['mysql', 'datadir', 'cannot be copied'],
] as const)(
  'the copy of a %s database with the unsafe setting %s fails: %s',
  async (kind, unsafeSetting, message) => {
    vi.spyOn(backups, 'readServerConfig').mockResolvedValue({
      options: [],
      unsafeSetting,
      onlyDatabase: null,
    })
    vi.spyOn(scratchContainers, 'cleanUpScratch').mockResolvedValue()
    vi.spyOn(backups, 'dumpDatabase').mockImplementation(async function* () {
      yield Buffer.from('the first rows')
      throw new Error('The dump broke off.')
    })
    vi.spyOn(backups, 'loadDatabase').mockImplementation(async (_engine, _server, { data }) =>
      String(await buffer(data)),
    )
    const source = { engine: engineAt('/nonexistent'), container: 'db', name: 'db' }
    const server = { kind, image: kind, volume: null, env: [], args: [], user: null }
    const copying = copyDatabase(source, server, async () => null, new AbortController().signal)
    await expect(runToEnd(copying)).rejects.toThrow(message)
  },
)
