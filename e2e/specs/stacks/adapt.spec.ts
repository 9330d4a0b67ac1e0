// Adapts a version 2 Compose file for Swarm, builds and pushes its images, and deploys it.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

/** Allows time for building, pushing and pulling images. */
const longTimeout = { timeout: 120_000 }
const image = 'registry.lab:5000/web:1.0'

const file = `version: '2.4'
# The shop of one machine
services:
  web:
    build:
      context: ./web
      args: { WORD: adapted }
    container_name: shop-front
    restart: always
    depends_on:
      db: { condition: service_healthy }
    ports: ["127.0.0.1:9090:80"]
    volumes: ["./greeting.txt:/greeting.txt:ro"]
    mem_limit: 64m
    stop_grace_period: 1s
    networks: [front]
  db:
    image: ${image}
    restart: unless-stopped
    mem_reservation: 16m
    cpus: 0.5
    links: ["cache:store"]
    stop_grace_period: 1s
    networks: [front]
  cache:
    image: ${image}
    privileged: true
    scale: 2
    stop_grace_period: 1s
    networks: [front]
  api:
    build: ./api
    restart: on-failure:3
    environment: { DB_HOST: db }
    expose: ["80"]
    stop_grace_period: 1s
    networks: [front]
  worker:
    image: ${image}
    restart: always
    volumes_from: ["db:ro"]
    stop_grace_period: 1s
    networks: [front]
  mail:
    image: ${image}
    restart: always
    cap_add: [NET_ADMIN]
    stop_grace_period: 1s
    networks: [front]
  metrics:
    image: ${image}
    restart: always
    mem_limit: 32m
    pid: host
    stop_grace_period: 1s
    networks: [front]
  debug:
    image: ${image}
    profiles: [debug]
networks:
  front:
    driver: bridge
`

test(
  'adapts a single-host Compose file, builds and pushes its images, and deploys it',
  { tag: '@lab' },
  async ({ cluster, docker, swarmdeck }) => {
    test.setTimeout(300_000)
    const folder = join(swarmdeck.home, 'shop')
    for (const name of ['web', 'api']) mkdirSync(join(folder, name), { recursive: true })
    writeFileSync(join(folder, 'docker-compose.yml'), file)
    writeFileSync(join(folder, 'greeting.txt'), 'hello')
    writeFileSync(
      join(folder, 'web', 'Dockerfile'),
      `FROM ${image}\nARG WORD\nRUN echo "built and $WORD" > /built\n`,
    )
    writeFileSync(join(folder, 'api', 'Dockerfile'), `FROM ${image}\nRUN echo api > /built\n`)
    const now = Date.now()
    const tagOf = (name: string): string => `registry.lab:5000/adapted-${name}:${now}`
    const screen = await cluster.open('deploy')
    const { main, page } = screen
    const stack = new StackScreen(screen)

    await main.getByRole('textbox', { name: 'Search or paste' }).fill(join(folder, 'docker-compose.yml'))
    await page.keyboard.press('Enter')
    await stack.name.fill('adapted')
    await screen.button('Review required changes').click()
    const panel = page.getByRole('complementary', { name: 'Adapt to the swarm' })
    const adapted = (text: RegExp) => panel.getByRole('listitem').filter({ hasText: text })
    for (const text of [
      /web: container_name.*shop-front/,
      /web: mem_limit/,
      /db: The links/,
      /cache: privileged/,
      /profile debug/,
    ])
      await expect(adapted(text)).toHaveCount(1)

    // Build the images one by one in the UI. Their build arguments must be taken from the Compose file.
    for (const [name, args] of [
      ['web', 'WORD=adapted'],
      ['api', ''],
    ] as const) {
      const tag = tagOf(name)
      const build = adapted(new RegExp(`${name}: The “build” `))
      await build.getByRole('textbox').fill(tag)
      await build.getByRole('button', { name: `Build ${tag}…` }).click()
      const dialog = page.getByRole('dialog')
      await dialog.getByRole('textbox', { name: 'Folder' }).fill(join(folder, name))
      await expect(dialog.getByLabel('Build arguments')).toHaveValue(args)
      await dialog.getByRole('button', { name: 'Preview' }).click()
      await dialog.getByRole('button', { name: 'Build and push' }).click()
      await expect(dialog).toBeHidden()
      await screen.operations.expectDone(`adapted-${name}`, longTimeout.timeout)
    }

    await panel.getByRole('button', { name: /^Apply \d+ changes$/ }).click()
    await expect(stack.code).toContainText('deploy:')
    await stack.expectValid()
    await stack.plan()
    await stack.deploy('adapted')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)

    const web = (await docker.inspect('service', 'adapted_web')).Spec
    expect(web.TaskTemplate.ContainerSpec.Image).toContain(`${tagOf('web')}@sha256:`)
    expect(web.TaskTemplate.Resources.Limits.MemoryBytes).toBe(64 * 1024 * 1024)
    expect(web.TaskTemplate.Networks[0].Aliases).toContain('shop-front')
    expect(web.EndpointSpec.Ports ?? []).toEqual([])
    expect((await docker.inspect('service', 'adapted_cache')).Spec.Mode.Replicated.Replicas).toBe(2)
    const api = (await docker.inspect('service', 'adapted_api')).Spec.TaskTemplate
    expect(api.ContainerSpec.Image).toContain(`${tagOf('api')}@sha256:`)
    expect(await docker.list('service', 'ls')).toHaveLength(7)
  },
)
