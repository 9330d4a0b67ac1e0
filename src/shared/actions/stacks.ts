// Actions on stacks, and on Compose projects on standalone engines. The commands here are approximate. A deploy
// plan shows more exact commands, because it has access to the stack files.
import { z } from 'zod'
import { addressChange } from '../compose/projectDomains.ts'
import { toSources } from '../access/access.ts'
import { adaptChoices, gitLocation, stackName } from '../model/swarm/stack.ts'
import { shellLine } from '../text/shellQuote.ts'
import { toStackResources } from '../access/stackScope.ts'
import { isStackStopped, isStopped } from '../model/swarm/stoppedService.ts'
import { acceptDataLoss, describeAction, labelsFor, acceptOutage } from './describeAction.ts'
import { toRestartCommand } from '../compose/composeCommand.ts'
import { projectStart } from '../model/swarm/projectStart.ts'

const onStack = labelsFor('stack')
const onProject = labelsFor('project')
const planId = z.string().min(1)
const deployCommands = ({ stack }: { readonly stack: string }): string[] => [
  shellLine(['docker', 'stack', 'deploy', '-c', 'docker-compose.yml', stack]),
]

const listServices = (stack: string, format: string): string =>
  shellLine(['docker', 'stack', 'services', '--format', format, stack])

/** Builds the images in a plan's `builds`, and copies them to the nodes. Plan again afterward. */
export const buildStack = describeAction(
  z.object({ kind: z.literal('stack.build'), stack: stackName, plan: planId }),
  {
    resources: ({ stack }) => toStackResources('stack', stack),
    verb: () => 'Build the images of',
    labels: ({ stack }) => onStack(stack, `Building ${stack}`, 'build the images'),
    commands: ({ stack }) => [shellLine(['docker', 'compose', '-p', stack.toLowerCase(), 'build'])],
  },
)

/**
 * Applies a plan from `stacks.plan`. Throws AppError `stack.planGone` if the plan has expired, and
 * `engine.conflict` if the stack changed after the plan was made.
 */
export const deployStack = describeAction(
  z.object({
    kind: z.literal('stack.deploy'),
    stack: stackName,
    plan: planId,
    /**
     * Set this if the deploy was requested before it was planned: the time, and the ID of the stack's newest
     * revision then. The deploy fails instead of undoing a later request.
     */
    requested: z.object({ at: z.iso.datetime(), revision: z.string().optional() }).optional(),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    resources: ({ stack }) => toStackResources('stack', stack),
    isRollout: true,
    verb: () => 'Deploy',
    labels: ({ stack }) => onStack(stack, `Deploying ${stack}`, 'deploy the stack as planned'),
    commands: deployCommands,
  },
)

/**
 * Plans and deploys the latest commit of the stack's repository.
 * Throws AppError `stack.blocked` if the plan has errors, removes something or is unsafe to deploy
 * unattended. Can also fail with `compose.invalid` or a `git.*` error.
 */
export const deployNewest = describeAction(
  z.object({
    kind: z.literal('stack.deployNewest'),
    stack: stackName,
    /** Changes the stack's repository, branch or path. Omitted fields keep their values. */
    from: gitLocation
      .partial()
      // Reject URLs that contain credentials, because the action is shown on screen and can be stored in an
      // automation rule.
      .refine(({ url = '' }) => !/^https?:\/\/[^/]*@/i.test(url), {
        path: ['url'],
        message: 'Remove the credentials from the URL, and save them as Git credentials instead.',
      })
      .optional(),
    /** Resolves all conflicts between the commit and the edits that were made in Swarmdeck. */
    onConflict: z.enum(['keepEdits', 'useRepository']).optional(),
    /** A project's choices, as for `deploy-stack`. Later deploys keep them. */
    choices: adaptChoices.optional(),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    repeats: true,
    resources: ({ stack }) => toStackResources('stack', stack),
    sources: ({ from }) => toSources('repository', from?.url),
    isRollout: true,
    verb: () => 'Deploy the latest commit of',
    labels: ({ stack }) => onStack(stack, `Deploying ${stack} from Git`, 'deploy the latest commit'),
    commands: deployCommands,
  },
)

/**
 * Restores a revision by applying a plan from `stacks.planRevision`. If `plan` is omitted, a new plan is
 * computed first.
 */
export const restoreStack = describeAction(
  z.object({
    kind: z.literal('stack.restore'),
    stack: stackName,
    revision: z.string().min(1),
    plan: planId.optional(),
    /** The ID of a failed revision. The rollback is refused if the stack has a newer one. */
    replaces: z.string().min(1).optional(),
    /** By default, a project keeps its current domains. */
    domains: z.record(z.string().max(255), addressChange.pick({ domains: true, port: true })).optional(),
    /** If true, a project gets the addresses that it had in that revision. */
    restoresAddresses: z.boolean().optional(),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    resources: ({ stack }) => toStackResources('stack', stack),
    sources: ({ revision }) => toSources('revision', revision),
    isRollout: true,
    verb: () => 'Restore a revision of',
    labels: ({ stack }) => onStack(stack, `Restoring a revision of ${stack}`, 'deploy an earlier revision'),
    commands: deployCommands,
  },
)

/** Stops all services except jobs, and records in their labels how to start them again. */
export const stopStack = describeAction(
  z.object({ kind: z.literal('stack.stop'), stack: stackName, acceptDataLoss }),
  {
    offers: [
      {
        on: 'stack',
        label: 'Stop',
        keywords: 'pause suspend shutdown halt',
        toAction: ({ name, services }) =>
          isStackStopped(services) ? null : { kind: 'stack.stop', stack: name },
      },
    ],
    resources: ({ stack }) => toStackResources('stack', stack),
    verb: () => 'Stop',
    labels: ({ stack }) => onStack(stack, `Stopping ${stack}`, 'stop the stack'),
    commands: ({ stack }) => [`docker service scale $(${listServices(stack, '{{.Name}}=0')})`],
  },
)

/** Reverts `stack.stop`. Throws AppError `data.atRisk` if a service cannot return to the node with its data. */
export const startStack = describeAction(
  z.object({ kind: z.literal('stack.start'), stack: stackName, acceptDataLoss }),
  {
    offers: [
      {
        on: 'stack',
        label: 'Start',
        keywords: 'resume unpause',
        toAction: ({ name, services }) =>
          services.some(isStopped) ? { kind: 'stack.start', stack: name } : null,
      },
    ],
    resources: ({ stack }) => toStackResources('stack', stack),
    verb: () => 'Start',
    labels: ({ stack }) => onStack(stack, `Starting ${stack}`, 'start the stack'),
    commands: deployCommands,
  },
)

/** Removes services, configs, secrets and networks, waits for the tasks to stop, then removes `volumes`. */
export const removeStack = describeAction(
  z.object({
    kind: z.literal('stack.remove'),
    stack: stackName,
    volumes: z.array(z.object({ node: z.string().min(1), name: z.string().min(1) })).default([]),
    acceptDataLoss,
  }),
  {
    resources: ({ stack, volumes = [] }) => [
      ...toStackResources('stack', stack),
      ...toStackResources('volume', ...volumes.map(({ name }) => name)),
    ],
    verb: () => 'Remove',
    labels: ({ stack, volumes: { length } }) => {
      const volumes = length === 0 ? '' : ` and ${length} ${length === 1 ? 'volume' : 'volumes'}`
      return onStack(stack, `Removing ${stack}`, `remove the stack${volumes}`)
    },
    commands: ({ stack, volumes }) => [
      shellLine(['docker', 'stack', 'rm', stack]),
      ...volumes.map(({ name }) => shellLine(['docker', 'volume', 'rm', name])),
    ],
  },
)

/** Runs `docker compose up` on the connected host, with files uploaded by `standalone.hold`. */
export const projectUp = describeAction(
  z.object({ kind: z.literal('compose.up'), project: stackName, held: z.string().min(1) }),
  {
    verb: () => 'Start',
    labels: ({ project }) => onProject(project, `Starting ${project}`, 'docker compose up'),
    commands: ({ project }) => [shellLine(['docker', 'compose', '-p', project, 'up', '-d'])],
  },
)

export const projectDown = describeAction(
  z.object({
    kind: z.literal('compose.down'),
    project: stackName,
    held: z.string().min(1).optional(),
    /** A node ID. Defaults to the connected host. */
    node: z.string().min(1).optional(),
    volumes: z.boolean().default(false),
  }),
  {
    verb: () => 'Stop',
    labels: ({ project }) => onProject(project, `Stopping ${project}`, 'docker compose down'),
    commands: ({ project, volumes }) => [
      shellLine(['docker', 'compose', '-p', project, 'down', ...(volumes ? ['-v'] : [])]),
    ],
  },
)

/** The undo of a deploy that replaced a Compose project. Removes the stack, and runs `docker compose up` on the node. */
export const restoreProject = describeAction(
  projectStart.extend({ kind: z.literal('compose.restore'), stack: stackName, node: z.string().min(1) }),
  {
    role: 'admin',
    verb: () => 'Restore',
    labels: ({ project, stack }) =>
      onStack(stack, `Returning ${project} to Compose`, 'replace with its Compose project'),
    commands: (action) => [shellLine(['docker', 'stack', 'rm', action.stack]), toRestartCommand(action)],
  },
)

/** Saves the generated file of a stack without a history as its first revision. No service changes. */
export const adoptStack = describeAction(z.object({ kind: z.literal('stack.adopt'), stack: stackName }), {
  offers: [{ on: 'stack', label: 'Adopt', toAction: ({ name }) => ({ kind: 'stack.adopt', stack: name }) }],
  resources: ({ stack }) => toStackResources('stack', stack),
  verb: () => 'Adopt',
  labels: ({ stack }) => onStack(stack, `Adopting ${stack}`, 'adopt'),
  commands: () => [],
})

/** Creates a copy of a stack with the data of its latest backups. Only the copy's databases start. */
export const duplicateStack = describeAction(
  z.object({ kind: z.literal('stack.duplicate'), stack: stackName, name: stackName }),
  {
    isShared: true,
    verb: () => 'Duplicate',
    labels: ({ stack, name }) =>
      onStack(name, `Duplicating ${stack} as ${name}`, `create as a copy of ${stack}`),
    commands: () => [],
  },
)

export const stackDescriptions = [
  duplicateStack,
  adoptStack,
  buildStack,
  deployStack,
  deployNewest,
  restoreStack,
  stopStack,
  startStack,
  removeStack,
  projectUp,
  projectDown,
  restoreProject,
] as const
