// Stack templates, both built in and from added catalogs.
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
  /** Clones a catalog, even if it was added before. Errors: `git.*`, `input.invalid` if it has no templates. */
  addCatalogue: command(catalogueSource, catalogue, { role: 'admin' }),
  /** Checks for a newer commit. Errors: same as `addCatalogue`. */
  refreshCatalogue: command(catalogueSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /** Stacks created from the catalog's templates are not affected. */
  removeCatalogue: command(catalogueSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /**
   * Renders the files for a new stack from these answers and generated passwords. Changes nothing.
   * Errors: `engine.notFound` for an unknown template, `input.invalid` on a field, `git.*`.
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
