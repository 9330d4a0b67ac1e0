// Stacks: services that share the label com.docker.stack.namespace; as they run, as files, as plans, as revisions.
import { z } from 'zod'
import { repositoryCommit } from '../model/app.ts'
import { service, serviceHealth } from '../model/service.ts'
import {
  adaptation,
  adaptChoices,
  composeProblem,
  gitLocation,
  planItem,
  resolveImage,
  serviceDrift,
  stackCheck,
  stackName,
  stackPlan,
  stackRevision,
  stackSource,
  type StackSource,
} from '../model/stack.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './define.ts'
import { named, ofNoStack, ownOnly } from './forStacks.ts'
import { parts } from '../access/stackParts.ts'

export const stackSummary = z.object({
  name: z.string(),
  services: z.number().int(),
  running: z.number().int(),
  desired: z.number().int(),
  /** The worst of its services'. */
  health: serviceHealth,
  networks: z.array(z.string()),
  updatedAt: z.string(),
})
export type StackSummary = z.infer<typeof stackSummary>

const onStack = onConnection.extend({ stack: z.string().min(1) })

/** Files may ask for the variables of an earlier deploy. */
const variablesIn = ({ source: { variablesOf } }: { readonly source: StackSource }) =>
  variablesOf === undefined ? [] : parts('revision', variablesOf)

export const stacksContract = {
  list: query(onConnection, z.array(stackSummary), {
    stacks: { show: (all, { names }) => all.filter(({ name }) => names.has(name)) },
  }),
  get: query(onStack, stackSummary.extend({ members: z.array(service) }), { stacks: named('stack') }),
  /** Loads and checks files; asks no engine, and is quick enough for every pause in typing. */
  check: query(z.object({ source: stackSource }), stackCheck, {
    clusters: 'none',
    stacks: { about: variablesIn },
  }),
  /** What it takes to make files for one machine fit a swarm, and the files with that done. */
  adapt: query(
    z.object({
      source: stackSource,
      stack: stackName,
      choices: adaptChoices.default({}),
      /** Names of nodes that a service may be placed on, the best first. */
      nodes: z.array(z.string()).default([]),
      /** Those of them that are managers. */
      managers: z.array(z.string()).default([]),
    }),
    z.object({
      adaptations: z.array(adaptation),
      source: stackSource,
      problems: z.array(composeProblem),
    }),
    { clusters: 'none', stacks: { about: variablesIn } },
  ),
  /**
   * Compares what the files want with what is live; changes nothing. The plan is held in main for an hour, for
   * `stack.deploy`. Errors: `compose.invalid` (details.problems), those of the engine.
   */
  plan: query(
    onConnection.extend({
      stack: stackName,
      source: stackSource,
      prune: z.boolean().default(false),
      resolveImage: resolveImage.default('always'),
    }),
    stackPlan,
    { role: 'operator', stacks: { about: (ask) => [...parts('stack', ask.stack), ...variablesIn(ask)] } },
  ),
  /**
   * The same plan for what a revision deployed, with its variables, which no page ever has. The images are looked up as then
   * where that is left out; without `prune`, services go that later revisions added. Errors: `stack.revisionNotFound`,
   * `compose.invalid` where its variables are gone, those of the engine.
   */
  planRevision: query(
    onStack.extend({
      revision: z.string().min(1),
      prune: z.boolean().optional(),
      resolveImage: resolveImage.optional(),
    }),
    stackPlan,
    { role: 'operator', stacks: named('stack') },
  ),
  /**
   * What two revisions asked for, a thing at a time: of a field `now` is the left one's value and `after` the right one's;
   * `create` is only in the right one. `unread`: revisions whose files cannot be read any more without their variables.
   */
  compare: query(
    onStack.extend({ left: z.string().min(1), right: z.string().min(1) }),
    z.object({ items: z.array(planItem), unread: z.array(z.number().int()) }),
    { stacks: named('stack') },
  ),
  /** What was changed by hand since the last deploy from here that converged; `revision` is null where there is none. */
  drift: query(
    onStack,
    z.object({ revision: z.number().int().nullable(), services: z.array(serviceDrift) }),
    { stacks: named('stack') },
  ),
  /** What runs, and what these files would make of it, each written as a stack file by the same hand. */
  written: query(onStack.extend({ source: stackSource }), z.object({ live: z.string(), files: z.string() }), {
    stacks: { about: (ask) => [...parts('stack', ask.stack), ...variablesIn(ask)] },
  }),
  /**
   * The commits since the one that was deployed last, newest first, of the repository that its files came from; null where they
   * came from none. Errors: `git.*`.
   */
  newCommits: query(
    onStack,
    z
      .object({
        place: z.object({ url: z.string(), ref: z.string(), path: z.string() }),
        commits: z.array(repositoryCommit),
      })
      .nullable(),
    { stacks: named('stack') },
  ),
  /** What of its template is newer than the stack; null where nothing is, or it was made of none. */
  newTemplate: query(onStack, z.object({ name: z.string(), from: z.string(), to: z.string() }).nullable(), {
    stacks: named('stack'),
  }),
  /**
   * The files of the newest commit, or of the newest version of its template, with what was changed of them here since they came from there. Secrets and configs that hold
   * something else now have a new name. With `from`, they are read from another repository, branch or path, which the stack follows
   * once they are deployed. Errors: `git.*`, `input.invalid`; `compose.invalid` if the variables of a template's stack are lost.
   */
  newestFiles: command(onStack.extend({ from: gitLocation.optional() }), z.object({ source: stackSource }), {
    stacks: named('stack'),
  }),
  /** Those that were deployed from here and are no longer there, the latest first, with their newest revision. */
  removed: query(
    onConnection,
    z.array(stackRevision.pick({ stack: true, number: true, at: true, who: true })),
    { stacks: ownOnly },
  ),
  /** Newest first. */
  revisions: query(onStack, z.array(stackRevision), { stacks: named('stack') }),
  /** What was deployed: its files (without what secrets read, its variables by reference) and the plan of then. */
  revision: query(
    onStack.extend({ revision: z.string().min(1) }),
    z.object({ revision: stackRevision, source: stackSource, plan: stackPlan.nullable() }),
    { stacks: named('stack') },
  ),
  /** What is live as a stack file: of the whole stack, or of one service that need not be in any. */
  export: query(
    onConnection.extend({ stack: z.string().min(1).optional(), service: z.string().min(1).optional() }),
    z.object({ source: stackSource, notes: z.array(z.string()) }),
    {
      stacks: {
        about: ({ stack, service }) =>
          stack === undefined && service === undefined
            ? null
            : [
                ...(stack === undefined ? [] : parts('stack', stack)),
                ...(service === undefined ? [] : parts('service', service)),
              ],
      },
    },
  ),
  /** Reads compose files and what they refer to from a folder or file of the machine that Swarmdeck runs on. */
  readFolder: query(z.object({ path: z.string().trim().min(1) }), stackSource, { role: 'admin' }),
  /** The same from a Git repository, cloned for the moment with this machine's git. Errors: `git.*`. */
  readGit: command(
    z.object({
      url: z.string().trim().min(1, 'Enter the repository’s address.'),
      ref: z.string().trim().default(''),
      path: z.string().trim().default(''),
    }),
    stackSource,
    { clusters: 'none', stacks: ofNoStack },
  ),
}
