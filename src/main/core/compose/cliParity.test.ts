// Checks that Swarmdeck sends the same API requests as the Docker CLI for each sample file. The expected
// requests were recorded from several CLI releases.
import { describe, expect, it } from 'vitest'
import { corpusFiles, folders, golden, releases } from '#testing/compose/corpus/goldens.ts'
import { corpusSource, outcomeOf } from '#testing/compose/corpus/corpusSource.ts'
import { normalizeForCli, cliByApiVersion } from '#testing/compose/corpus/cliDifferences.ts'

describe.each(folders)('the corpus %s', (folder) => {
  describe.each(corpusFiles(folder))('%s', (name) => {
    it.each(releases)(
      'produces the same requests as the Docker CLI for API $apiVersion',
      ({ apiVersion }) => {
        const recorded = golden(folder, name)[apiVersion]
        expect(recorded?.refused).toBeNull()
        const ours = outcomeOf(corpusSource(folder, name), apiVersion)
        expect(ours.refused).toBeNull()
        const native = recorded?.cli.startsWith(cliByApiVersion[apiVersion]) ?? false
        expect(normalizeForCli(native, ours.requests)).toEqual(
          normalizeForCli(native, recorded?.requests ?? []),
        )
      },
    )
  })
})
