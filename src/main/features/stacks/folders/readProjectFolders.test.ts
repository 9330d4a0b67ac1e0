import { expect, test } from 'vitest'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { fromStackFiles } from './folderFiles.ts'
import { toProjectFolder } from './readProjectFolders.ts'

test('a large copy of the project’s folder has no Compose, env or secret files', () => {
  const project = sourceOf(
    {
      'compose.yml': `services: { web: { image: web, env_file: settings, secrets: [key], configs: [page] } }
secrets: { key: { file: key.txt } }
configs: { page: { file: page.html } }`,
      '.env': 'A=1',
      'old/production.env': 'A=2',
      settings: 'B=1',
      'key.txt': 'key',
      'page.html': 'page',
      'index.html': 'index',
    },
    ['compose.yml'],
  )
  const { source } = adaptStack(project, { stack: 'shop' })
  const file = loadStack(source).file ?? expect.fail('The files are invalid.')
  const { large } = toProjectFolder({ source, file }, '.', { all: fromStackFiles(project.files) })
  expect([...(large?.manifest.keys() ?? [])].toSorted()).toEqual(['index.html', 'page.html'])
})
