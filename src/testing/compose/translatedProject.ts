// Translates a project for a server, as `up` does.
import { translateProject } from '../../main/features/stacks/files/translateProject.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'

interface Options {
  readonly env?: StackSource['env']
  readonly choices?: AdaptChoices
  /** The last revision, whose choices apply too. */
  readonly deployed?: StackSource
}

const toSource = (texts: Readonly<Record<string, string>>, env = {}): StackSource => ({
  files: Object.entries(texts).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  compose: ['compose.yml'],
  env,
  profiles: [],
})

export const translateFiles = (
  texts: Readonly<Record<string, string>>,
  { env = {}, choices, deployed }: Options = {},
) =>
  translateProject(toSource(texts, env), {
    stack: 'shop',
    choices: { ...(deployed && readProjectRecord(deployed)?.choices), ...choices },
    env,
    deployed,
  })

/** A revision as version 0.3 stored it, if it needed no adaptation. */
export const releasedRevision = (texts: Readonly<Record<string, string>>, env = {}): StackSource =>
  toSource({ ...texts, 'compose.yml': `${texts['compose.yml']}\nx-swarmdeck: {origin: files}\n` }, env)
