// Adapts every sample Compose file, and checks that the result is Swarm-compatible and that Docker accepts it.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { findCli, runCli } from '#testing/compose/corpus/dockerCli.ts'
import { releases } from '#testing/compose/corpus/goldens.ts'
import { loadStack } from '../loadStack.ts'
import { adapt, corpus, corpusNames, idsOf, adaptAccepting } from '#testing/compose/swarmAdaptationFixture.ts'
import { needs } from '#testing/platform/needs.ts'

describe.each(corpusNames)('%s', (name) => {
  it('gives each change its own ID', () => {
    const ids = idsOf(adapt(corpus(name)))
    expect(ids).toEqual([...new Set(ids)])
  })

  it('loads without errors and is Swarm-compatible after adapting', () => {
    const { check, problems } = loadStack(adaptAccepting(corpus(name)).source)
    expect(problems.filter(({ severity }) => severity === 'error')).toEqual([])
    expect(check.fitsSwarm).toBe(true)
  })

  it('gives every change a position, a reason and a title', () => {
    for (const each of adapt(corpus(name)).adaptations) {
      expect(each, each.id).toMatchObject({
        place: { file: expect.any(String) },
        reason: expect.stringMatching(/\.$/),
      })
      expect(each.title).not.toMatch(/undefined|null|\w\.$/)
    }
  })
})

const clis = await Promise.all(releases.map(async ({ path }) => ({ path, cli: await findCli(path) })))

describe.each(clis)('the docker CLI at $path', ({ path, cli }) => {
  // `docker stack config` was added in Docker 23.
  const hasConfig = cli !== null && Number.parseInt(cli.version, 10) >= 23
  it.each(corpusNames)(
    'accepts %s after adapting',
    needs(`Docker CLI 23 or newer at ${path}`, hasConfig),
    async (name) => {
      const { source } = adaptAccepting(corpus(name))
      const folder = mkdtempSync(join(tmpdir(), 'adapted-'))
      try {
        for (const file of source.files) {
          mkdirSync(dirname(join(folder, file.path)), { recursive: true })
          writeFileSync(join(folder, file.path), Buffer.from(file.text, file.encoding))
        }
        const args = ['stack', 'config', ...source.compose.flatMap((file) => ['-c', file])]
        const { code, stderr } = await runCli(path, args, folder)
        expect({ code, stderr: stderr.replace(/^.*(Ignoring|Since).*$/gm, '').trim() }).toEqual({
          code: 0,
          stderr: '',
        })
      } finally {
        rmSync(folder, { recursive: true, force: true })
      }
    },
  )
})
