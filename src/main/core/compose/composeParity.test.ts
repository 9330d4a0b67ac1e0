// Checks that a project gets the settings that Docker Compose gives it. Compose's output is recorded, and
// composeParity.integration.test.ts keeps the recording current.
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { recordOf } from '#shared/util/json.ts'
import { findSilentDifferences } from '#testing/compose/parity/compareWithCompose.ts'
import { fixedProjects, RECORDING_PATH } from '#testing/compose/parity/fixedProjects.ts'
import { withProjectFolder } from '#testing/compose/parity/projectFolder.ts'

const recorded = recordOf(JSON.parse(readFileSync(RECORDING_PATH, 'utf8')))

it.each(Object.entries(fixedProjects))('matches Compose if %s', async (name, project) => {
  expect(
    await withProjectFolder(project, (command) => findSilentDifferences(command, recorded[name])),
  ).toEqual([])
})
