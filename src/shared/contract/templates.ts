// Stack templates, both built in and from added catalogs.
import { z } from 'zod'
import { stackName, stackSource } from '../model/stack.ts'
import { catalog, catalogSource, stackFirstVisit, templateAnswers, templateEntry } from '../model/template.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './define.ts'
import { scopedByField, stackIndependent } from './stackRules.ts'

export const templatesContract = {
  list: query(z.void(), z.object({ templates: z.array(templateEntry), catalogues: z.array(catalog) }), {
    clusters: 'none',
    stacks: stackIndependent,
  }),
  /** Clones a catalog, even if it was added before. Errors: `git.*`, `input.invalid` if it has no templates. */
  addCatalogue: command(catalogSource, catalog, { role: 'admin' }),
  /** Checks for a newer commit. Errors: same as `addCatalogue`. */
  refreshCatalogue: command(catalogSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /** Stacks created from the catalog's templates are not affected. */
  removeCatalogue: command(catalogSource.pick({ url: true }), z.void(), { role: 'admin' }),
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
    { role: 'operator', stacks: scopedByField('stack') },
  ),
  /** Null if the stack was not created from a template. */
  firstVisit: query(onConnection.extend({ stack: stackName }), stackFirstVisit.nullable(), {
    stacks: scopedByField('stack'),
  }),
}
