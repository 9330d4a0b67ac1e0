// Templates that a stack can begin with: Swarmdeck's own, and those of catalogues that were added.
import { z } from 'zod'
import { stackName, stackSource } from '../model/stack.ts'
import {
  catalogue,
  catalogueSource,
  stackFirstVisit,
  templateAnswers,
  templateEntry,
} from '../model/template.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './define.ts'
import { named, ofNoStack } from './forStacks.ts'

export const templatesContract = {
  list: query(z.void(), z.object({ templates: z.array(templateEntry), catalogues: z.array(catalogue) }), {
    clusters: 'none',
    stacks: ofNoStack,
  }),
  /** Clones a catalogue, or an added one again. Errors: `git.*`, `input.invalid` where it has no templates. */
  addCatalogue: command(catalogueSource, catalogue, { role: 'admin' }),
  /** Looks for a newer commit. Errors: as `addCatalogue`. */
  refreshCatalogue: command(catalogueSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /** Stacks that were made from its templates stay. */
  removeCatalogue: command(catalogueSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /**
   * The files of a new stack, with these answers and generated passwords; changes nothing.
   * Errors: `engine.notFound` where there is no such template, `input.invalid` at a field, `git.*`.
   */
  files: query(
    onConnection.extend({
      catalogue: z.string().max(4096).default(''),
      id: z.string().max(300),
      stack: stackName,
      answers: templateAnswers,
    }),
    stackSource,
    { role: 'operator', stacks: named('stack') },
  ),
  /** Null if the stack was not created from a template. */
  firstVisit: query(onConnection.extend({ stack: stackName }), stackFirstVisit.nullable(), {
    stacks: named('stack'),
  }),
}
