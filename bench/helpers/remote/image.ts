// Deploys an app whose large layer is generated on node1, so that the image must be copied to node2 and node3.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellLine } from '#shared/text/shellQuote.ts'
import { withApp } from './remoteApp.ts'
import { IMAGE, PREFIX, type RemoteLab } from './remoteLab.ts'
import { formatBytes, type Row, timeRow, trafficRow } from './rows.ts'

const TARGETS = [2, 3]

export async function measureImage(lab: RemoteLab, bytes: number, report: (row: Row) => void): Promise<void> {
  const dockerfile = `FROM ${IMAGE}\nRUN head -c ${bytes} /dev/urandom >/big\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n`
  const { usage, copySeconds } = await deploy(lab, dockerfile)
  await requireImage(
    lab,
    await lab.shell(1, `docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' ${PREFIX}`),
  )
  // Without the cache, the layer gets new random data, which the targets do not have yet.
  const image = `${PREFIX}-cli`
  await lab.shell(
    1,
    `printf %s ${shellLine([dockerfile])} | docker build --quiet --no-cache --tag ${image} -`,
  )
  const copies = TARGETS.map((node) => `docker save ${image} | ${lab.sshFromNode(node)} docker load &`)
  const peer = await lab.measureOverSsh(1, `${copies.join(' ')} wait`)
  await requireImage(lab, image)
  const task = `Copy a ${formatBytes(bytes)} image to two nodes`
  report(trafficRow(task, bytes, usage, peer))
  report(timeRow(task, copySeconds, '`docker save \\| ssh docker load`', peer.seconds))
}

/** The bytes are those of the whole deploy. */
function deploy(lab: RemoteLab, dockerfile: string) {
  return withApp(lab, async (app) => {
    const url = join(app.folders.home, 'repository')
    mkdirSync(url)
    writeFileSync(join(url, 'Dockerfile'), dockerfile)
    const commit = 'git -c user.name=bench -c user.email=bench@lab.test commit -qm first'
    execFileSync('sh', ['-ec', `git init -q -b main; git add .; ${commit}`], { cwd: url })
    const source = { url, ref: '', path: '' }
    const found = await app.client.apps.look(source)
    let copySeconds = Number.NaN
    const usage = await lab.measure(async () => {
      const steps = await app.run({
        kind: 'app.deploy',
        app: PREFIX,
        source,
        context: found.context,
        commit: found.commit,
        type: found.plan.type,
        dockerfile,
        port: 80,
        replicas: 3,
        buildOn: 'node1',
      })
      copySeconds = [...steps].find(([title]) => title.startsWith('Copy the image'))?.[1] ?? Number.NaN
    })
    return { usage, copySeconds }
  })
}

async function requireImage(lab: RemoteLab, image: string): Promise<void> {
  const sums = await Promise.all(
    [1, ...TARGETS].map((node) =>
      lab.shell(node, `docker run --rm --pull never --network none ${image} busybox md5sum /big`),
    ),
  )
  if (new Set(sums).size > 1) throw new Error(`${image} differs between the nodes.`)
}
