import { expect, it } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import { createPreflightContext, listRisks, runPreflight } from '../../preflight/index.ts'
import { proposeAppChange } from './predictAppSpec.ts'
import { stub } from '#testing/stub.ts'

it.each([
  ['node2', undefined],
  ['node3', expect.stringContaining('its image would be built for linux/arm64')],
])('compares the platform of the build node %s with the app’s nodes', async (buildOn, refusal) => {
  const swarm = new MemorySwarm()
  Object.assign(swarm.node3.raw.Description, { Platform: { OS: 'linux', Architecture: 'aarch64' } })
  const app = {
    source: { url: 'https://git.example/web', ref: '', path: '' },
    type: 'dockerfile',
    port: 80,
  } as const
  swarm.add('web', {
    constraints: ['node.hostname==node1'],
    spec: { Labels: toAppRecordLabel({ ...app, versions: [] }) },
  })
  const build = { context: 'files', commit: 'abcdef123456', dockerfile: 'FROM nginx', buildOn }
  const deploy = action.parse({ kind: 'app.deploy', app: 'web', ...app, ...build })
  const context = swarm.context({ nodeMetrics: () => [] })
  const proposal = await proposeAppChange(
    deploy.kind === 'app.deploy' ? deploy : expect.unreachable(),
    stub(context),
  )
  const { problems } = await runPreflight(proposal, await createPreflightContext(context))
  expect(listRisks(problems).outageRisks?.[0]?.text).toEqual(refusal)
})
