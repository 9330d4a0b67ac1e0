import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { createRegistryReader } from '../../src/main/features/images/registryReader.ts'
import { checkPins } from './checkPins.ts'

const RESPONSES: Readonly<Record<string, readonly [number, string]>> = {
  traefik: [200, '{"tags":["v3.7","v3.7.19","v3.8","v3.8.0","v3.9.0-rc1","latest"]}'],
  postgres: [200, '{"tags":["17","18","18.6"]}'],
  limited: [429, ''],
  empty: [200, '{}'],
  portal: [200, '<html>'],
}

async function check(...images: string[]) {
  const server = createServer(({ url = '' }, response) => {
    const [status, body] = RESPONSES[url.split('/')[3] ?? ''] ?? [404, '']
    response.writeHead(status).end(body)
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = z.object({ port: z.number() }).parse(server.address())
  const reader = createRegistryReader((url, init) =>
    fetch(`http://127.0.0.1:${port}${new URL(new Request(url).url).pathname}`, init),
  )
  const lines: string[] = []
  return { exitCode: await checkPins(images, reader, (line) => lines.push(line)), lines }
}

it('lists a newer series and a newer release', async () => {
  expect(await check('traefik:v3.7', 'traefik:v3.7.19')).toEqual({
    exitCode: 0,
    lines: [
      'Outdated: traefik:v3.7 → v3.8',
      'Outdated: traefik:v3.7.19 → v3.8.0',
      '0 up to date, 2 outdated, 0 failed',
    ],
  })
})

it('accepts the newest series, and an older one that is offered next to it', async () => {
  expect(await check('traefik:v3.8', 'postgres:17', 'postgres:18')).toEqual({
    exitCode: 0,
    lines: ['3 up to date, 0 outdated, 0 failed'],
  })
})

it.each(['limited:1', 'empty:1', 'portal:1', 'missing:1', 'traefik:v9.9'])(
  'fails for %s, and still checks the other pins',
  async (image) => {
    expect(await check(image, 'postgres:18')).toEqual({
      exitCode: 1,
      lines: [expect.stringContaining(`Failed: ${image}: `), '1 up to date, 0 outdated, 1 failed'],
    })
  },
)
