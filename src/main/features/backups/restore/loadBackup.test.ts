import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { explainLoadError, summarizeArchive, type ArchiveSummary } from './loadBackup.ts'

it('counts every file of an archive that arrives in one chunk, and picks files to verify', async () => {
  const tar = pack()
  tar.entry({ name: 'volume/', type: 'directory' })
  for (let number = 0; number < 200; number += 1)
    tar.entry({ name: `volume/${number}` }, Buffer.alloc(number === 7 ? 90_000 : 10))
  tar.entry({ name: 'volume/hard', type: 'link', linkname: 'volume/0' })
  tar.entry({ name: 'volume/.snapshot/old' }, 'old')
  tar.finalize()
  const archive = await buffer(tar)
  const summary: ArchiveSummary = { count: 0, samples: new Map() }
  const output = await buffer(summarizeArchive(Readable.from([archive]), summary))
  expect(output.equals(archive)).toBe(true)
  expect(summary.count).toBe(202)
  expect([...summary.samples.values()]).toEqual([
    { path: '0', bytes: 10 },
    { path: '7', bytes: 90_000 },
    { path: '199', bytes: 10 },
  ])
})

it('passes an invalid archive through, so that Docker reports it', async () => {
  const chunks = [Buffer.alloc(100_000, 'x'), Buffer.alloc(100_000, 'y')]
  const output = await buffer(summarizeArchive(Readable.from(chunks), { count: 0, samples: new Map() }))
  expect(output).toHaveLength(200_000)
})

it('reports a full disk with its own message, and not as a damaged backup', () => {
  const full = new AppError('host.commandFailed', 'write /volume/payroll.pdf: no space left on device')
  const explained = explainLoadError(full, { bytes: 2 ** 20 }, false)
  expect(explained).toMatchObject({ code: 'operation.failed' })
  expect(String(explained)).not.toContain('payroll')
})
