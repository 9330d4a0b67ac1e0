// The API for live stacks and their files, plans and revisions. A stack is the set of services that share a
// com.docker.stack.namespace label.
import { z } from 'zod'
import { serviceEdit } from '../model/swarm/serviceEdit.ts'
import { pinStorage } from '../actions/describeAction.ts'
import { toSources } from '../access/access.ts'
import { buildLine, repositoryCommit } from '../model/apps/app.ts'
import { service, serviceHealth } from '../model/swarm/service.ts'
import {
  adaptation,
  adaptChoices,
  composeProblem,
  gitLocation,
  mergeChoices,
  mergeConflict,
  planFinding,
  planItem,
  resolveImage,
  serviceDrift,
  stackCheck,
  stackName,
  stackPlan,
  stackRevision,
  stackSource,
  storageChoices,
  fileChoices,
  storageNode,
  type StackSource,
} from '../model/swarm/stack.ts'
import { domainOptions } from '../compose/projectDomains.ts'
import { serviceChange } from '../services/serviceChange.ts'
import { serviceDraft } from '../services/serviceSpec.ts'
import { onConnection } from './cluster.ts'
import { stream, command, query } from './defineMethod.ts'
import { scopedByField, stackIndependent, filterByStack } from './stackAccessRules.ts'
import { toStackResources } from '../access/stackScope.ts'
import { projectOnNode, runningProject } from '../model/swarm/runningProject.ts'

export const stackSummary = z.object({
  name: z.string(),
  services: z.number().int(),
  running: z.number().int(),
  desired: z.number().int(),
  /** The worst health among the stack's services. */
  health: serviceHealth,
  networks: z.array(z.string()),
  updatedAt: z.string(),
})
export type StackSummary = z.infer<typeof stackSummary>

const onStack = onConnection.extend({ stack: z.string().min(1) })

/**
 * Stack files can inherit variables from an earlier revision, so the caller also needs access to that
 * revision.
 */
const variablesIn = ({ source: { variablesOf } }: { readonly source: StackSource }) =>
  variablesOf === undefined ? [] : toStackResources('revision', variablesOf)
const needsVariables = ({ source }: { readonly source: StackSource }) => ({
  sources: toSources('revision', source.variablesOf),
})

const serviceStorageInput = onConnection.extend({
  form: z.union([
    z.object({ draft: serviceDraft }),
    z.object({ service: z.string().min(1), changes: z.array(serviceChange) }),
  ]),
  /** As in `storageChoices`. */
  node: z.string().nullish(),
})
export type ServiceStorageInput = z.infer<typeof serviceStorageInput>

const serviceStorage = storageNode
  .extend({ constraint: z.string().nullable(), findings: z.array(planFinding) })
  .nullable()
export type ServiceStorage = z.infer<typeof serviceStorage>

export const stacksContract = {
  list: query(onConnection, z.array(stackSummary), {
    stacks: { show: (all, { names }) => all.filter(({ name }) => names.has(name)) },
  }),
  get: query(onStack, stackSummary.extend({ members: z.array(service) }), { stacks: scopedByField('stack') }),
  /** Parses and validates files without contacting Docker. Fast enough to run while the user types. */
  check: query(z.object({ source: stackSource }), stackCheck, {
    clusters: 'none',
    needs: needsVariables,
    stacks: { about: variablesIn },
  }),
  /** Returns the untracked files that an upload still lacks, and the listings of its mounts. Reads only its input. */
  listUploadNeeds: query(
    z.object({
      source: stackSource,
      untracked: z.array(z.object({ path: z.string().max(4096), size: z.number() })),
    }),
    z.object({ needed: z.array(z.string()), listings: stackSource.shape.listings }),
    { role: 'operator', clusters: 'none', stacks: stackIndependent },
  ),
  /** Translates a Compose project into stack files. Returns the changes and the resulting files. */
  adapt: query(
    onConnection.extend({
      source: stackSource,
      stack: stackName,
      /** These override the choices of the stack's newest revision. */
      choices: adaptChoices.default({}),
      /** From `standalone.readProject`. The files then keep the project's node, images and host paths. */
      project: runningProject.optional(),
      /** An earlier result, before and after the user edited it. The new result keeps the edits. */
      edited: z.object({ base: stackSource, source: stackSource }).optional(),
      /** True if `source.env` has all of a shell's variables. The result then has only those that the files use. */
      isShellEnv: z.boolean().optional(),
    }),
    z.object({
      adaptations: z.array(adaptation),
      source: stackSource,
      problems: z.array(composeProblem),
      /** The project's own name. */
      name: z.string().nullable(),
      /** Set if the choice `keepEnv` can be made. `missing` names the variables that have no value to keep. */
      keptEnv: z.object({ isOn: z.boolean(), missing: z.array(z.string()) }).optional(),
    }),
    {
      needs: needsVariables,
      stacks: { about: (input) => [...toStackResources('stack', input.stack), ...variablesIn(input)] },
    },
  ),
  /** Returns a copy of the stack files with a finding's edit applied. Nothing is saved. */
  editService: query(
    z.object({ source: stackSource, stack: stackName, service: z.string().max(255), edit: serviceEdit }),
    stackSource,
    {
      clusters: 'none',
      stacks: stackIndependent,
    },
  ),
  /**
   * Compares the files with the running stack without changing anything. The main process keeps the plan for
   * an hour, for use by `stack.deploy`.
   * Throws AppError `compose.invalid` if the files have errors, which are listed in `details.problems`.
   * Docker errors are rethrown.
   */
  plan: query(
    onConnection.extend({
      stack: stackName,
      source: stackSource,
      prune: z.boolean().default(false),
      resolveImage: resolveImage.default('always'),
      /** Resolves only changed images. Unlike `resolveImage`, later automatic deploys do not inherit this. */
      keepImages: z.boolean().optional(),
      /** If true, a project's databases and brokers follow their tags too. Automatic deploys do not inherit this. */
      pull: z.boolean().optional(),
      /** Lets a project's folder replace a stack that came from other files or another repository. */
      adopt: z.boolean().optional(),
      /**
       * If true, a config or secret with changed content gets a new versioned name. Otherwise the plan
       * reports a conflict.
       */
      versionObjects: z.boolean().optional(),
      /** If true, a rotated secret stays in use unless the files have changed that secret. */
      keepRotatedSecrets: z.boolean().optional(),
      /**
       * If true, the deploy also updates the registry credentials of unchanged services. If the registry
       * rejects the new credentials, those services keep their old ones.
       */
      renewCredentials: z.boolean().optional(),
      /**
       * Set by the window. The plan then lists a storage node for each service that needs one, and the deploy
       * creates missing host folders.
       */
      prepareStorage: z.boolean().optional(),
      pinStorage,
      storageNodes: storageChoices.optional(),
      fileChoices: fileChoices.optional(),
      ...domainOptions.shape,
      /** If true, the plan's `builds` lists all images of a project, to be built from fresh base images. */
      rebuild: z.boolean().optional(),
      /** The files of a folder's project before the user edited them. A later plan warns if it undoes the edits. */
      unedited: stackSource.shape.files.optional(),
      /** The Compose project that the deploy takes down first. Requires an admin. */
      replacedProject: projectOnNode.optional(),
      /**
       * Set if nobody reviews the plan, as in a pipeline. If another deploy goes first, this deploy then continues
       * with a new plan instead of failing.
       */
      unreviewed: z.boolean().optional(),
    }),
    stackPlan,
    {
      role: 'operator',
      // The deploy saves `source.git`, and later checks for new commits read that repository.
      needs: ({ source, replacedProject }) => ({
        ...(replacedProject && { role: 'admin' }),
        sources: [...toSources('revision', source.variablesOf), ...toSources('repository', source.git?.url)],
      }),
      stacks: {
        about: (input) =>
          input.replacedProject ? null : [...toStackResources('stack', input.stack), ...variablesIn(input)],
      },
    },
  ),
  /** Chooses a storage node for the service form, as `plan` does for a stack. Null if the service needs none. */
  planStorage: query(serviceStorageInput, serviceStorage, {
    role: 'operator',
    stacks: { about: ({ form }) => ('draft' in form ? null : toStackResources('service', form.service)) },
  }),
  /**
   * Plans a redeploy of a revision with its saved variables, whose values are never sent to the UI. By
   * default, the plan uses the revision's `resolveImage` setting and removes services that later revisions
   * added.
   * Throws AppError `stack.revisionNotFound` if the revision is no longer stored, and `compose.invalid`
   * if its saved variables are lost. Docker errors are rethrown.
   */
  planRevision: query(
    onStack.extend({
      revision: z.string().min(1),
      prune: z.boolean().optional(),
      resolveImage: resolveImage.optional(),
      /** As in `plan`. */
      unreviewed: z.boolean().optional(),
      /** Set for the automatic rollback of a failed deploy. The files of the failed tasks then do not prevent it. */
      isAutomatic: z.boolean().optional(),
      fileChoices: fileChoices.optional(),
      ...domainOptions.shape,
    }),
    stackPlan,
    {
      role: 'operator',
      needs: ({ revision }) => ({ sources: toSources('revision', revision) }),
      stacks: scopedByField('stack'),
    },
  ),
  /**
   * Compares the revisions `left` and `right` item by item.
   * - For each field, `now` is the value in `left`, and `after` is the value in `right`.
   * - Items marked `create` exist only in `right`.
   * - `unread` lists the revisions that cannot be parsed because their saved variables are lost.
   */
  compare: query(
    onStack.extend({ left: z.string().min(1), right: z.string().min(1) }),
    z.object({ items: z.array(planItem), unread: z.array(z.number().int()) }),
    {
      needs: ({ left, right }) => ({ sources: toSources('revision', left, right) }),
      stacks: scopedByField('stack'),
    },
  ),
  /** Manual changes since Swarmdeck's last successful deploy. `revision` is null if no deploy has succeeded. */
  drift: query(
    onStack,
    z.object({ revision: z.number().int().nullable(), services: z.array(serviceDrift) }),
    { stacks: scopedByField('stack') },
  ),
  /**
   * Renders the running stack (`live`) and the given stack files (`files`) in the same format, so that the
   * two can be diffed.
   */
  written: query(onStack.extend({ source: stackSource }), z.object({ live: z.string(), files: z.string() }), {
    // The handler masks both sides before it renders them.
    isVerbatim: true,
    needs: needsVariables,
    stacks: { about: (input) => [...toStackResources('stack', input.stack), ...variablesIn(input)] },
  }),
  /**
   * Lists the commits in the stack's repository since the last deployed commit, newest first. Returns null if
   * the stack was not deployed from a repository. `git.*` errors are passed on.
   */
  newCommits: query(
    onStack,
    z
      .object({
        place: z.object({ url: z.string(), ref: z.string(), path: z.string() }),
        commits: z.array(repositoryCommit),
      })
      .nullable(),
    { stacks: scopedByField('stack') },
  ),
  /** The available template update. Null if there is none or the stack was not created from a template. */
  newTemplate: query(onStack, z.object({ name: z.string(), from: z.string(), to: z.string() }).nullable(), {
    stacks: scopedByField('stack'),
  }),
  /**
   * Returns the stack files from the latest commit or template version, with local edits reapplied. Secrets
   * and configs with changed content get a new name. Set `from` to read a different repository, branch or
   * path. The stack tracks that location once the files are deployed. A conflict that `choices` does not resolve
   * keeps the local edit.
   * Throws AppError `compose.invalid` if the stack came from a template and its saved variables are
   * lost. Can also fail with `input.invalid` or a `git.*` error.
   */
  newestFiles: command(
    onStack.extend({ from: gitLocation.optional(), choices: mergeChoices.optional() }),
    z.object({ source: stackSource, conflicts: z.array(mergeConflict) }),
    {
      needs: ({ from }) => ({ sources: toSources('repository', from?.url) }),
      stacks: scopedByField('stack'),
    },
  ),
  /**
   * Lists removed stacks that Swarmdeck had deployed, most recent first. Each entry includes the stack's last
   * revision.
   */
  removed: query(
    onConnection,
    z.array(stackRevision.pick({ stack: true, number: true, at: true, who: true })),
    { stacks: filterByStack },
  ),
  /** Newest first. */
  revisions: query(onStack, z.array(stackRevision), { stacks: scopedByField('stack') }),
  /** Like `revisions`, and again whenever any installation changes the history. */
  watchRevisions: stream('latest', onStack, z.array(stackRevision), { stacks: scopedByField('stack') }),
  /** Whether the swarm stores revisions. The action `swarm.shareHistory` changes this. */
  historySettings: query(onConnection, z.object({ shared: z.boolean() })),
  /** A revision's files, original plan and log. Secret files and variable values are omitted. */
  revision: query(
    onStack.extend({ revision: z.string().min(1) }),
    z.object({
      revision: stackRevision,
      source: stackSource,
      plan: stackPlan.nullable(),
      log: z.array(buildLine).optional(),
    }),
    {
      needs: ({ revision }) => ({ sources: toSources('revision', revision) }),
      stacks: scopedByField('stack'),
    },
  ),
  /** Exports a live stack or a single service as a stack file. The service does not have to belong to a stack. */
  export: query(
    onConnection.extend({
      stack: z.string().min(1).optional(),
      service: z.string().min(1).optional(),
      /** Moves passwords from the file into `source.env`. */
      withVariables: z.boolean().optional(),
      /** Returns the files for a copy that has its own volumes, secrets and domains. */
      copy: z.object({ name: stackName, isOtherCluster: z.boolean() }).optional(),
    }),
    z.object({ source: stackSource, notes: z.array(z.string()) }),
    {
      stacks: {
        about: ({ stack, service }) =>
          stack === undefined && service === undefined
            ? null
            : [
                ...(stack === undefined ? [] : toStackResources('stack', stack)),
                ...(service === undefined ? [] : toStackResources('service', service)),
              ],
      },
    },
  ),
  /** Reads Compose files and their referenced files. `path` is on the computer that runs Swarmdeck. */
  readFolder: query(
    z.object({ path: z.string().trim().min(1), compose: stackSource.shape.compose.optional() }),
    stackSource,
    { role: 'admin' },
  ),
  /**
   * Like `readFolder`, but reads from a temporary clone made with the local Git. `git.*` errors are passed
   * on.
   */
  readGit: command(
    z.object({
      url: z.string().trim().min(1, 'Enter the repository URL.'),
      ref: z.string().trim().default(''),
      path: z.string().trim().default(''),
    }),
    stackSource,
    {
      clusters: 'none',
      needs: ({ url }) => ({ sources: toSources('repository', url) }),
      stacks: stackIndependent,
    },
  ),
}
