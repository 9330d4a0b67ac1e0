// Helpers for testing how Compose files written for a single host are adapted to Swarm.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { parse } from 'yaml'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { adaptStack, type AdaptResult } from '#core/compose/adaptToSwarm/adaptStack.ts'

type Texts = Readonly<Record<string, string>>

const folder = join(import.meta.dirname, 'adaptCorpus')
export const corpusNames = readdirSync(folder).map((file) => file.replace(/\.yml$/, ''))
export const corpus = (name: string): string => readFileSync(join(folder, `${name}.yml`), 'utf8')

/** Files that the sample Compose files refer to. */
const supportFiles: Texts = {
  '.env': 'TOKEN=s3cret\n',
  'base.env': 'A=1\n',
  'labels.txt': '# labels\nteam=ops\nversion=1.0\n',
  'key.pem': 'key',
  'acme.json': '{}',
  'extra.yml': 'services:\n  extra:\n    image: nginx\n    restart: always\n',
  'common/services.yml':
    'services:\n  worker:\n    image: registry.lab:5000/web:1.0\n    env_file: worker.env\n    volumes: ["./seed:/seed"]\n    restart: always\n',
  'common/worker.env': 'W=1\n',
  'nginx/nginx.conf': 'events {}\n',
  'nginx/conf.d/a.conf': 'a\n',
  'nginx/conf.d/b.conf': 'b\n',
  'html/index.html': 'hello\n',
}

export const sourceOf = (texts: Texts, compose = ['compose.yml'], env: Texts = {}): StackSource => ({
  files: Object.entries(texts).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  compose,
  env,
  profiles: [],
})
export const withSupportFiles = (text: string): StackSource =>
  sourceOf({ 'compose.yml': text, ...supportFiles })

/** @param source if this is a string, it becomes compose.yml and the `supportFiles` are added */
export const adapt = (source: string | StackSource, choices: AdaptChoices = {}): AdaptResult =>
  adaptStack(typeof source === 'string' ? withSupportFiles(source) : source, { stack: 'shop', choices })

/** Accepts the loss of each setting that Swarm cannot provide. */
export function adaptAccepting(source: string | StackSource): AdaptResult {
  const refused = adapt(source).adaptations.filter(({ way }) => way === 'refuse')
  return adapt(source, Object.fromEntries(refused.map(({ id }) => [id, { way: 'accept' }])))
}

export const textOf = (adapted: AdaptResult, path = 'compose.yml'): string =>
  adapted.source.files.find((file) => file.path === path)?.text ?? ''
export const titles = ({ adaptations }: AdaptResult): string[] =>
  adaptations.map(({ service, title }) => (service === null ? title : `${service}: ${title}`))
export const idsOf = ({ adaptations }: AdaptResult): string[] => adaptations.map(({ id }) => id)
// oxlint-disable-next-line typescript/no-unsafe-return -- parsed YAML is untyped
export const dataOf = (adapted: AdaptResult) => parse(textOf(adapted))

/** Loads the adapted stack. Fails the test if it has errors. */
export function stackOf(adapted: AdaptResult) {
  const { file, problems } = loadStack(adapted.source)
  expect(problems.filter(({ severity }) => severity === 'error')).toEqual([])
  return file ?? expect.fail()
}
