// Covers settings that Compose and Swarm interpret differently: variable defaults, scripts, tmpfs and agents.
import { describe, expect, it } from 'vitest'
import type { AdaptChoices } from '#shared/model/swarm/stack.ts'
import { dataOf, sourceOf, textOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { adaptStack, type AdaptResult } from './adaptStack.ts'

type Files = Readonly<Record<string, string>>
const adapt = (
  text: string,
  otherFiles: Files = {},
  choices: AdaptChoices = {},
  env: Files = {},
): AdaptResult =>
  adaptStack(sourceOf({ 'compose.yml': text, ...otherFiles }, undefined, env), { stack: 'shop', choices })
// oxlint-disable-next-line typescript/no-unsafe-return -- parsed YAML is untyped
const webOf = (adapted: AdaptResult) => dataOf(adapted).services.web
const web = (keys: string): string => `version: "3.8"\nservices:\n  web:\n    image: a\n    ${keys}\n`

describe('rules use the interpolated value of a variable with a default', () => {
  it('does not publish a port on a loopback address', () => {
    const ports = '"${BIND:-127.0.0.1}:5432:5432", "${WEB:-127.0.0.1:8080}:80", "${AT:-10.0.0.1}:${P:-1}:1"'
    expect(webOf(adapt(web(`ports: [${ports}]`))).ports).toEqual(['${P:-1}:1'])
  })

  it('converts restart to a restart policy', () => {
    expect(webOf(adapt(web('restart: ${RESTART:-no}'))).deploy.restart_policy).toEqual({ condition: 'none' })
  })

  it('converts a relative folder to a volume and places services that mount docker.sock on managers', () => {
    const mounts = '"${DATA:-./data}:/data", "${SOCKET:-/var/run/docker.sock}:/var/run/docker.sock"'
    const adapted = adapt(web(`volumes: [${mounts}]`))
    expect(adapted.adaptations[0]?.ways.map(({ id }) => id)).toContain('nfs')
    expect(webOf(adapted)).toMatchObject({
      volumes: ['data:/data', '${SOCKET:-/var/run/docker.sock}:/var/run/docker.sock'],
      deploy: { placement: { constraints: ['node.role == manager'] } },
    })
  })
})

it('makes a mounted script executable', () => {
  const otherFiles = { 'start.sh': '#!/bin/sh\n', 'a.conf': 'a\n' }
  const adapted = adapt(web('volumes: ["./start.sh:/start.sh", "./a.conf:/a.conf"]'), otherFiles)
  expect(textOf(adapted)).toMatch(/target: \/start.sh\n +mode: 0555\n/)
  expect(textOf(adapted).match(/mode:/g)).toHaveLength(1)
})

describe('tmpfs', () => {
  it('becomes a tmpfs mount under volumes and keeps its size', () => {
    const adapted = adapt(
      web('restart: always\n    read_only: true\n    tmpfs: ["/tmp", "/run:size=${S:-64m},noexec"]'),
    )
    expect(webOf(adapted)).toEqual({
      image: 'a',
      read_only: true,
      deploy: { restart_policy: { condition: 'any' } },
      volumes: [
        { type: 'tmpfs', target: '/tmp' },
        { type: 'tmpfs', target: '/run', tmpfs: { size: 67108864 } },
      ],
    })
  })

  it('does not replace an existing mount at the same path', () => {
    const adapted = adapt(web('tmpfs: /data\n    volumes: ["data:/data"]'))
    expect(webOf(adapted).volumes).toEqual(['data:/data'])
  })
})

it('does not restrict a global service to managers', () => {
  const keys = 'deploy: { mode: global }\n    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]'
  const adapted = adapt(web(keys))
  expect(webOf(adapted).deploy).toEqual({ mode: 'global' })
  expect(adapted.problems).toMatchObject([{ code: 'adapt.socketOnEveryNode', severity: 'note' }])
})
