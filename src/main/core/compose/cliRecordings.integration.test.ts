// Runs the installed Docker CLIs to verify two test fixtures: the recorded API requests, and the list of
// files that the CLI rejects.
import { describe, expect, it } from 'vitest'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findCli } from '#testing/compose/corpus/dockerCli.ts'
import { corpusFiles, corpusPath, folders, golden, releases } from '#testing/compose/corpus/goldens.ts'
import { record } from '#testing/compose/corpus/recordCliRequests.ts'
import { normalizeForCli } from '#testing/compose/corpus/cliDifferences.ts'
import { rejectedFiles } from '#testing/compose/corpus/rejectedFiles.ts'
import { outcomeOf, textSource } from '#testing/compose/corpus/corpusSource.ts'
import { needs } from '#testing/platform/needs.ts'

const clis = await Promise.all(
  releases.map(async (release) => ({ ...release, cli: await findCli(release.path) })),
)

describe.each(clis)('the docker CLI at $path', ({ path, apiVersion, cli }) => {
  describe(
    cli === null ? `is not installed: ${path} is missing` : `version ${cli.version}`,
    needs(`the Docker CLI at ${path}`, cli !== null),
    () => {
      it.each(folders)('still sends what was recorded for every file of the corpus %s', async (folder) => {
        for (const name of corpusFiles(folder)) {
          const recorded = golden(folder, name)[apiVersion]
          if (cli === null || recorded?.cli !== cli.version) continue
          const again = await record(cli, { folder: corpusPath(folder), file: `${name}.yml`, apiVersion })
          expect({ name, sent: normalizeForCli(true, again.requests) }).toEqual({
            name,
            sent: normalizeForCli(true, recorded.requests),
          })
        }
      })

      it('rejects every file in the list of rejected files', async () => {
        const folder = mkdtempSync(join(tmpdir(), 'refused-'))
        try {
          const accepted: string[] = []
          for (const [name, text] of Object.entries(rejectedFiles)) {
            writeFileSync(join(folder, 'stack.yml'), text)
            const result = cli === null ? null : await record(cli, { folder, file: 'stack.yml', apiVersion })
            if (result?.refused === null) accepted.push(name)
          }
          // Before version 28, the CLI left image validation to the daemon.
          expect(accepted).toEqual(apiVersion === '1.51' ? [] : ['badImage', 'noImage'])
        } finally {
          rmSync(folder, { recursive: true })
        }
      })
    },
  )
})

describe('a file that the Docker CLI rejects', () => {
  it.each(Object.keys(rejectedFiles))('is rejected with a complete sentence: %s', (name) => {
    const { refused } = outcomeOf(textSource({ 'stack.yml': rejectedFiles[name] ?? '' }, 'stack.yml'), '1.51')
    expect(refused).toMatch(/^[A-Z].*[.!]$/s)
  })
})
