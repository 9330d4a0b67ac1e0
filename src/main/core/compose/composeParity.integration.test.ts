// Compares projects with the real `docker compose config`.
//   SEED=7 PAIRS=1000     the first seed, and the number of random pairs of files
//   PROJECTS=FOLDER       also compares each YAML file below this folder, if Compose accepts it
import { globSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { findSilentDifferences } from '#testing/compose/parity/compareWithCompose.ts'
import { hasCompose, obtainCompose, readComposeModel } from '#testing/compose/parity/composeBinary.ts'
import { fixedProjects, RECORDING_PATH } from '#testing/compose/parity/fixedProjects.ts'
import { commandIn, withProjectFolder, type Command } from '#testing/compose/parity/projectFolder.ts'
import { generateProject } from '#testing/compose/parity/randomProjects.ts'
import { isPosix, needs } from '#testing/platform/needs.ts'

const { SEED = '1', PAIRS = '40', PROJECTS } = process.env
const seeds = Array.from({ length: Number(PAIRS) }, (_, index) => Number(SEED) + index)
const INSTALL_TIMEOUT_MS = 10 * 60_000

describe('Docker Compose', needs('micromamba or COMPOSE_PATH', hasCompose && isPosix), () => {
  let binary = ''
  beforeAll(async () => {
    binary = await obtainCompose()
  }, INSTALL_TIMEOUT_MS)

  /** Returns null if Compose rejects the project. */
  async function compare(command: Command): Promise<string[] | null> {
    const model = await readComposeModel(binary, command).catch(() => null)
    return model === null ? null : findSilentDifferences(command, model)
  }

  it('still prints the recorded output for the fixed projects', async () => {
    const lines: string[] = []
    for (const [name, project] of Object.entries(fixedProjects)) {
      const model = await withProjectFolder(project, (command) => readComposeModel(binary, command))
      lines.push(`${JSON.stringify(name)}:${JSON.stringify(model)}`)
    }
    await expect(`{\n${lines.join(',\n')}\n}\n`).toMatchFileSnapshot(RECORDING_PATH)
  })

  it.each(seeds)('agrees about the random pair of files %i', async (first) => {
    // If Compose rejects a pair, another one takes its place, so that each test compares something.
    for (let seed = first; seed < first + 10 * 2 ** 20; seed += 2 ** 20) {
      const project = generateProject(seed)
      const differences = await withProjectFolder(project, compare)
      if (differences === null) continue
      const texts = Object.entries(project.files).filter(([path]) => path.endsWith('.yaml'))
      return expect(differences, texts.map(([path, text]) => `\n# ${path}\n${text}`).join('')).toEqual([])
    }
    expect.unreachable('Compose rejects ten pairs in a row.')
  })

  it.for(PROJECTS ? globSync('**/*.{yml,yaml}', { cwd: PROJECTS }) : [])(
    'agrees about %s',
    async (path, { skip }) => {
      const file = resolve(PROJECTS ?? '', path)
      const differences = await compare(
        commandIn(resolve(PROJECTS ?? ''), dirname(file), { args: ['-f', file] }),
      )
      if (differences === null) skip('Compose rejects it')
      expect(differences).toEqual([])
    },
  )
})
