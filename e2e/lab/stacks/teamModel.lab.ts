// Runs one random sequence of the team model on a real swarm.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it, onTestFinished } from 'vitest'
import { dockerOn, labApp } from '#testing/lab/labApp.ts'
import { labConnection, registry } from '#testing/lab/labConnection.ts'
import { addressOfNode, hasLab, hostKeyOfNode, lab } from '#testing/lab/labMachines.ts'
import { runSequence } from '#testing/stacks/teamModel/runSequence.ts'
import { IMAGE, TAGS } from '#testing/stacks/teamModel/steps.ts'

const SEED = 1

function pushImage(from: string, tag: string): void {
  dockerOn(1, 'pull', `${registry}/${from}`)
  dockerOn(1, 'tag', `${registry}/${from}`, `${IMAGE}:${tag}`)
  dockerOn(1, 'push', `${IMAGE}:${tag}`)
}

function prepareHome(home: string): void {
  mkdirSync(join(home, '.ssh'))
  copyFileSync(join(lab, 'id_ed25519'), join(home, '.ssh/id_ed25519'))
  writeFileSync(join(home, '.ssh/known_hosts'), `${addressOfNode(1)} ${hostKeyOfNode(1)}\n`)
}

async function connect(user: string) {
  const installation = await labApp([1, 2, 3], false, { user })
  onTestFinished(async () => void (await installation.close()))
  return installation
}

describe.skipIf(!hasLab)('a team’s stack', () => {
  it('runs what the model expects', { timeout: 900_000 }, async () => {
    for (const [index, tag] of TAGS.entries()) pushImage(index % 2 === 0 ? 'web:1.0' : 'web:2.0', tag)
    pushImage('crash:1.0', 'broken')
    const connection = labConnection()
    onTestFinished(() => connection.close())
    const engine = await connection.ready(AbortSignal.timeout(120_000))
    await runSequence({ engine, address: `ssh://root@${addressOfNode(1)}`, prepareHome, connect }, SEED, 1)
  })
})
