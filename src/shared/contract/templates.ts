// Stack templates, both built in and from added catalogs.
import { z } from 'zod'
import { stackName, stackSource } from '../model/swarm/stack.ts'
import {
  catalog,
  catalogSource,
  stackFirstVisit,
  templateAnswers,
  templateEntry,
} from '../model/apps/template.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'
import { scopedByField, stackIndependent } from './stackAccessRules.ts'

export const templatesContract = {
  list: query(
    z.object({ connectionId: z.string() }).optional(),
    z.object({ templates: z.array(templateEntry), catalogues: z.array(catalog) }),
    {
      clusters: 'none',
      stacks: stackIndependent,
    },
  ),
  /**
   * Clones a catalog, even if it was added before. Throws AppError `input.invalid` if the catalog has
   * no templates. `git.*` errors are rethrown.
   */
  addCatalogue: command(catalogSource, catalog, { role: 'admin' }),
  /** Checks the catalog's repository for a newer commit. Throws the same errors as `addCatalogue`. */
  refreshCatalogue: command(catalogSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /** Stacks created from the catalog's templates are not affected. */
  removeCatalogue: command(catalogSource.pick({ url: true }), z.void(), { role: 'admin' }),
  /**
   * Renders the files for a new stack from a template, using the user's answers and generated passwords.
   * Nothing is deployed.
   * Throws AppError `engine.notFound` if the template does not exist, and `input.invalid` if a field is
   * invalid. `git.*` errors are rethrown.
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
