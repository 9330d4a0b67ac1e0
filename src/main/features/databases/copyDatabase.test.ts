import { buffer } from 'node:stream/consumers'
import { expect, it, vi } from 'vitest'
import { engineAt } from '../../../testing/engine/fakeEngine.ts'
import { runToEnd } from '../../core/actions/steps.ts'
import * as backups from '../backups/index.ts'
import * as scratchContainers from '../storage/replaceData/scratchContainers.ts'
import { copyDatabase } from './copyDatabase.ts'

it.each(['postgres', 'redis'] as const)(
  'the copy of a %s database fails if its dump breaks off',
  async (kind) => {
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
    await expect(runToEnd(copying)).rejects.toThrow('The dump broke off.')
  },
)
