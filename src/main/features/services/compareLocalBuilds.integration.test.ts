import { beforeAll, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import * as containers from '#core/docker/api/containers.ts'
import * as images from '#core/docker/api/images.ts'
import * as services from '#core/docker/api/services.ts'
import * as registry from '#core/images/resolveImage.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 60_000 })

const image = 'shopapp:latest'
const source = {
  files: [{ path: 'compose.yml', text: `services: { web: { image: "${image}" } }` }],
  compose: ['compose.yml'],
}

it.each([
  { build: 'rebuilt', Id: 'new', restarts: true, warns: false, ForceUpdate: 1 },
  { build: 'unchanged', Id: 'old', restarts: false, warns: false, ForceUpdate: 0 },
  { build: 'unreachable', Id: null, restarts: false, warns: true, ForceUpdate: 1 },
])(
  'plans a deploy and changes the image if a local image is $build',
  async ({ Id, restarts, warns, ForceUpdate }) => {
    const failure = { kind: 'refused', reason: '' } as const
    vi.spyOn(registry, 'lookUpImage').mockResolvedValue({
      image,
      platforms: null,
      warning: 'Local.',
      failure,
    })
    const shop = await (await startSharedSwarm()).connect('ana')
    await shop.deploy(source)
    vi.spyOn(containers, 'inspectContainer').mockResolvedValue({ Image: 'old' })
    const inspect = vi.spyOn(images, 'inspectImage').mockResolvedValue({ Id })
    if (Id === null) inspect.mockRejectedValue(new AppError('link.lost', 'Lost.'))

    const { items, findings } = await shop.plan(source)
    expect(items.find(({ kind }) => kind === 'service')).toMatchObject({ restarts })
    expect(findings.some(({ code }) => code === 'plan.buildUnchecked')).toBe(warns)

    const update = vi.spyOn(services, 'updateService')
    await shop.run({ kind: 'service.image', service: 'shop_web', image })
    expect(update.mock.lastCall?.[2]).toMatchObject({ TaskTemplate: { ForceUpdate } })
  },
)
