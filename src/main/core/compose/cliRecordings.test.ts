// The docker CLI of this machine, asked again: that the recordings are true, and that what it refuses is refused here.
import { describe, expect, it } from 'vitest'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cliAt } from '../../../testing/compose/corpus/dockerCli.ts'
import {
  corpusFiles,
  corpusPath,
  folders,
  golden,
  releases,
} from '../../../testing/compose/corpus/goldens.ts'
import { record } from '../../../testing/compose/corpus/recording.ts'
import { asSentBy } from '../../../testing/compose/corpus/wireForm.ts'
import { refusedFiles } from '../../../testing/compose/corpus/refusedFiles.ts'
import { outcomeOf, textSource } from '../../../testing/compose/corpus/corpusSource.ts'

const clis = await Promise.all(
  releases.map(async (release) => ({ ...release, cli: await cliAt(release.path) })),
)

describe.each(clis)('the docker CLI at $path', ({ path, apiVersion, cli }) => {
  describe.skipIf(cli === null)(
    cli === null ? `is not there: ${path} is missing` : `version ${cli.version}`,
    () => {
      it.each(folders)('still sends what was recorded for every file of the corpus %s', async (folder) => {
        for (const name of corpusFiles(folder)) {
          const recorded = golden(folder, name)[apiVersion]
          if (cli === null || recorded?.cli !== cli.version) continue
          const again = await record(cli, { folder: corpusPath(folder), file: `${name}.yml`, apiVersion })
          expect({ name, sent: asSentBy(true, again.requests) }).toEqual({
            name,
            sent: asSentBy(true, recorded.requests),
          })
        }
      })

      it('refuses every file that is held for refused', async () => {
        const folder = mkdtempSync(join(tmpdir(), 'refused-'))
        try {
          const accepted: string[] = []
          for (const [name, text] of Object.entries(refusedFiles)) {
            writeFileSync(join(folder, 'stack.yml'), text)
            const answer = cli === null ? null : await record(cli, { folder, file: 'stack.yml', apiVersion })
            if (answer?.refused === null) accepted.push(name)
          }
          // Before 28 an image was left to the engine, which refuses it
          expect(accepted).toEqual(apiVersion === '1.51' ? [] : ['badImage', 'noImage'])
        } finally {
          rmSync(folder, { recursive: true })
        }
      })
    },
  )
})

describe('what the docker CLI refuses', () => {
  it.each(Object.keys(refusedFiles))('is refused here too, in a sentence: %s', (name) => {
    const { refused } = outcomeOf(textSource({ 'stack.yml': refusedFiles[name] ?? '' }, 'stack.yml'), '1.51')
    expect(refused).toMatch(/^[A-Z].*[.!]$/s)
  })
})
