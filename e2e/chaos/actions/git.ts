// Pushes to a Git branch that Swarmdeck deploys automatically. Afterward, either the deployed stack must match
// the branch, or an alert must explain why the deploy failed.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { type Lab, MANAGER, retry } from '../lab.ts'
import type { Random } from '../random.ts'
import type { Action, Context } from '../step.ts'
import { OPERATION_TIMEOUT_S, type Outcome, type Swarmdeck } from '../swarmdeck.ts'
import { SHELL_IMAGE } from '../workloads.ts'

const STACK = 'followed'
const SERVICE = `${STACK}_web`
const COMPOSE_PATH = 'stack/compose.yml'
const RULE = 'follow the branch'

const composeFile = (version: string): string => `services:
  web:
    image: ${SHELL_IMAGE}
    command: [sh, -c, 'trap exit TERM; sleep 1000000 & wait']
    env_file: shared/site.env
    environment: ["VERSION=${version}"]
    deploy:
      update_config: { monitor: 1s }
      placement: { constraints: [node.hostname==${MANAGER}] }
`

interface Push {
  readonly description: string
  apply(repository: TestRepository, stepId: string): void
}

const pushes: readonly Push[] = [
  {
    description: 'push a commit',
    apply: (repository, stepId) => repository.commit('Update', { [COMPOSE_PATH]: composeFile(stepId) }),
  },
  {
    description: 'push a change to a file that is reached through two symlinks',
    apply: (repository, stepId) => repository.commit('Edit', { 'current/site.env': `SITE=${stepId}` }),
  },
  {
    description: 'push a symlink that points to another folder',
    apply: (repository, stepId) =>
      repository.commit('Switch', { [`${stepId}/site.env`]: `SITE=${stepId}`, current: { link: stepId } }),
  },
  {
    description: 'force-push back by one commit',
    apply(repository, stepId) {
      if (repository.git('rev-list', '--count', 'HEAD') !== '1')
        repository.git('reset', '-q', '--hard', 'HEAD~1')
      else repository.commit('Update', { [COMPOSE_PATH]: composeFile(stepId) })
    },
  },
  {
    description: 'force-push a rewritten history',
    apply(repository, stepId) {
      repository.commit('Update', { [COMPOSE_PATH]: composeFile(stepId) })
      repository.squash('Squash')
    },
  },
  {
    description: 'push an unset variable',
    apply: (repository) => repository.commit('Use a variable', { [COMPOSE_PATH]: composeFile('${UNSET}') }),
  },
  {
    description: 'push a broken file',
    apply: (repository) => repository.commit('Break', { [COMPOSE_PATH]: 'services: [' }),
  },
]

const repositoryIn = (lab: Lab): string => join(lab.folder, 'repository')

export function git(random: Random): Action {
  const push = random.pick(pushes)
  return {
    description: `on the auto-deployed branch, ${push.description}`,
    prerequisites: ({ lab }) => (existsSync(repositoryIn(lab)) ? [] : [setUp]),
    async run(context) {
      const repository = new TestRepository(repositoryIn(context.lab))
      push.apply(repository, `step${context.stepId}`)
      const expectedVariables = readBranch(repository)
      const outcome = await waitForAutoDeploy(context, repository.git('rev-parse', 'HEAD'), expectedVariables)
      return {
        outcome,
        async finish() {
          if (expectedVariables !== null) return []
          const spec = await retry(() => readSpecVariables(context.lab))
          return /VERSION=\w/.test(spec) ? [] : [`An invalid commit was deployed: ${SERVICE} has ${spec}`]
        },
      }
    },
  }
}

/** Deploys two commits, so that a later force push can reset the branch to a previously deployed commit. */
const setUp: Action = {
  description: 'deploy a stack from Git and turn on auto-deploy',
  async run({ lab, swarmdeck }) {
    const repository = new TestRepository(repositoryIn(lab))
    const files = { 'shared/site.env': 'SITE=blue' }
    const body = { name: STACK, compose: composeFile('first'), files, wait: OPERATION_TIMEOUT_S }
    await swarmdeck.data('POST', '/api/swarm/deploy-stack', body)
    const links = { 'stack/shared': { link: '../current' }, current: { link: 'blue' } }
    const deploy = { kind: 'stack.deployNewest', stack: STACK } as const
    repository.commit('Start', {
      [COMPOSE_PATH]: composeFile('first'),
      'blue/site.env': 'SITE=blue',
      ...links,
    })
    const first = await swarmdeck.act({ ...deploy, from: { url: repository.url, path: 'stack' } })
    repository.commit('Update', { [COMPOSE_PATH]: composeFile('second') })
    const outcome = first.status === 'succeeded' ? await swarmdeck.act(deploy) : first
    await swarmdeck.data('POST', '/api/automation', { name: RULE, commits: true, actions: [deploy] })
    return { outcome }
  },
}

/**
 * Returns the environment variables that the service should have after the branch is deployed. Returns null if
 * the Compose file on the branch is invalid, in which case Swarmdeck must not deploy it.
 */
function readBranch({ url }: TestRepository): string | null {
  const version = /"(VERSION=\w+)"/.exec(readFileSync(join(url, COMPOSE_PATH), 'utf8'))?.[1]
  return version === undefined
    ? null
    : `${readFileSync(join(url, 'stack/shared/site.env'), 'utf8')} ${version}`
}

const parseTestVariables = (json: string): string =>
  z
    .array(z.string())
    .parse(JSON.parse(json))
    .filter((each) => /^(SITE|VERSION)=/.test(each))
    .toSorted()
    .join(' ')

async function readSpecVariables(lab: Lab): Promise<string> {
  const format = '--format={{json .Spec.TaskTemplate.ContainerSpec.Env}}'
  return parseTestVariables(await lab.docker(MANAGER, 'service', 'inspect', format, SERVICE))
}

/** Reads the test's variables from the service's container. Throws unless exactly one container is running. */
async function readContainerVariables(lab: Lab): Promise<string> {
  const container = await lab.docker(
    MANAGER,
    'ps',
    '-q',
    `--filter=label=com.docker.swarm.service.name=${SERVICE}`,
  )
  return parseTestVariables(await lab.docker(MANAGER, 'inspect', '--format={{json .Config.Env}}', container))
}

/**
 * Waits until the commit is deployed or Swarmdeck raises an alert. An alert is the correct response to an
 * invalid commit, so in that case the outcome is `refused` instead of `failed`.
 */
async function waitForAutoDeploy(
  { lab, swarmdeck }: Context,
  head: string,
  expectedVariables: string | null,
): Promise<Outcome> {
  const deadline = Date.now() + OPERATION_TIMEOUT_S * 1000
  let actualVariables: string | null = null
  while (Date.now() < deadline) {
    await sleep(2000)
    actualVariables = await readContainerVariables(lab).catch(() => null)
    const status = await readStatus(swarmdeck).catch(() => null)
    if (status === null || status.last?.outcome === 'running') continue
    if (status.alert !== undefined && status.last?.commit === head)
      return { status: expectedVariables === null ? 'refused' : 'failed', detail: status.alert }
    if (expectedVariables !== null && actualVariables === expectedVariables)
      return { status: 'succeeded', detail: `${SERVICE} runs with ${actualVariables}` }
  }
  return {
    status: 'stuck',
    detail: `${SERVICE} runs with ${actualVariables}, but the branch defines ${expectedVariables}. No alert explains the difference.`,
  }
}

const rules = z.array(
  z.object({
    name: z.string(),
    last: z.object({ outcome: z.string(), detail: z.string(), commit: z.string().optional() }).nullish(),
  }),
)
const alerts = z.array(
  z.object({
    because: z.string().nullable(),
    link: z.object({ kind: z.string(), name: z.string() }).nullable(),
  }),
)

async function readStatus(swarmdeck: Swarmdeck) {
  const last = rules
    .parse(await swarmdeck.data('GET', '/api/automation'))
    .find(({ name }) => name === RULE)?.last
  const open = alerts.parse(await swarmdeck.data('GET', '/api/alerts?state=open'))
  const alert = open.find(({ link }) => link?.kind === 'stack' && link.name === STACK)
  // Alerts are updated with a delay, so an open alert may still be about an earlier commit. Accept the alert
  // only if it contains the error from the rule's latest run.
  return {
    last,
    alert: last?.outcome === 'failed' && alert?.because?.includes(last.detail) ? last.detail : undefined,
  }
}
