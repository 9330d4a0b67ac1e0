// Builds a swarm with the Docker CLI alone. node1 is its manager, node2 also runs containers outside the swarm,
// node3 starts with every task that can move, and node4 has the stack `vault`.
import { execFileSync } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { expect } from 'vitest'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import { installMissing } from '../../../scripts/lab/debianPackages.ts'
import { proxyImage } from '#shared/network/proxyService.ts'
import { makeTraefikImage } from '../apps/traefikImage.ts'
import { eventually } from '../lab/eventually.ts'
import { labInputFor } from '../lab/labMachines.ts'
import {
  FAULTS_FOLDER,
  formatStackFile,
  PROXY_IMAGE,
  SERVE,
  SLOW_IMAGE,
  STACK_NAMES,
  VOLUME_IMAGE,
  WEB_1,
  type StackName,
} from './stacks.ts'

export const NODES = ['node1', 'node2', 'node3', 'node4']
/** Longer than the grace period of a starting task. */
const MIN_TASK_AGE_MS = 35_000

/** Mounts local folders with bindfs, so that they report types such as `fuse.glusterfs`. */
const MOUNT_FUSE = `for type in glusterfs juicefs mergerfs; do
  mkdir -p /srv/$type/data /mnt/$type; touch /srv/$type/data/file
  LD_LIBRARY_PATH=/opt /opt/bindfs -o subtype=$type,fsname=$type /srv/$type /mnt/$type
done`

/** Rejects TLS, answers Docker's version check, and sends every other body at one byte in five seconds. */
const STALLED_REPLY = String.raw`read -t 1 method path rest
case $method in GET|HEAD) while read line && [ "$line" != "$(printf '\r')" ]; do :; done ;; esac
printf 'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/vnd.oci.image.manifest.v1+json\r\n'
case $path in /v2/?*) printf 'Content-Length: 9999\r\n\r\n' ;; *) printf '\r\n'; exit ;; esac
while printf ' '; do sleep 5; done`

export class ExistingSwarm {
  readonly #lab: FreshLab

  /** @param lab four hosts with one manager, and the database images */
  constructor(lab: FreshLab) {
    this.#lab = lab
  }

  async shell(node: string, script: string, ...args: string[]): Promise<string> {
    return (await this.#lab.exec(node, 'sh', '-ec', script, 'sh', ...args)).trim()
  }

  docker(line: string): Promise<string> {
    return this.shell('node1', `docker ${line}`)
  }

  deploy(stack: StackName, image?: string): Promise<string> {
    return this.shell(
      'node1',
      `printf %s "$1" | docker stack deploy -c - ${stack}`,
      formatStackFile(stack, image),
    )
  }

  async onEachNode(script: string): Promise<void> {
    await Promise.all(NODES.map((node) => this.shell(node, script)))
  }

  /** Starts a registry on node1 whose downloads never finish, and returns an image in it. */
  async startStalledRegistry(): Promise<string> {
    await this.shell(
      'node1',
      `docker run -d --network host -e "REPLY_SCRIPT=$1" ${WEB_1} sh -c 'echo "$REPLY_SCRIPT" >/reply; exec busybox nc -ll -p 5999 -e sh /reply'`,
      STALLED_REPLY,
    )
    return '127.0.0.1:5999/stalled:1'
  }

  async powerOn(node: string): Promise<void> {
    await this.#lab.lab('start', node)
    await this.shell(node, MOUNT_FUSE)
  }

  /** Waits until Docker reports no update in progress, and no task that starts or stops. */
  async waitForTasks(): Promise<void> {
    await eventually(async () => {
      const states = await this.shell(
        'node1',
        `ids=$(docker service ls -q)
        docker service inspect -f '{{.Spec.Name}} {{if .UpdateStatus}}{{.UpdateStatus.State}}{{end}}' $ids
        docker service ps --format '{{.Name}} {{.DesiredState}} {{.CurrentState}} {{.Error}}' $ids`,
      )
      expect(
        states.match(/^\S+ (?:updating|rollback_started|Running (?!Running)|Shutdown Running).*/gm),
      ).toBeNull()
    }, 240_000)
  }

  async create(): Promise<void> {
    await this.#prepareHosts()
    await this.shell(
      'node1',
      `docker tag ${proxyImage} ${PROXY_IMAGE}
      printf 'FROM ${WEB_1}\\nVOLUME /data' | docker build -q -t ${VOLUME_IMAGE} -
      docker push -q ${VOLUME_IMAGE}
      printf 'FROM ${WEB_1}\\nHEALTHCHECK --interval=5s --start-period=30m CMD [ -e /up ] && true' | docker build -q -t ${SLOW_IMAGE} -
      docker network create -d overlay --attachable edge
      echo secret | docker secret create session -
      echo 'node={{.Node.ID}}' | docker config create --template-driver golang agent -
      docker node update --label-add main=true --label-add gateway=true node1
      docker node update --label-add apps=true node3
      docker node update --label-add disk=true node4`,
    )
    for (const stack of STACK_NAMES) await this.deploy(stack)
    await this.#createOutsideStacks()
    await this.waitForTasks()
    await delay(MIN_TASK_AGE_MS)
    for (const node of ['node1', 'node2']) await this.docker(`node update --label-add apps=true ${node}`)
  }

  async #prepareHosts(): Promise<void> {
    expect(await installMissing({ bindfs: ['bindfs'] })).toBeNull()
    const pack = `p=$(command -v bindfs); tar -chP --transform 's,.*/,,' $p $(ldd $p | grep -o '/[^ ]*libfuse[^ ]*')`
    const bindfs = execFileSync('sh', ['-c', pack])
    const send = labInputFor(this.#lab.folder)
    for (const node of NODES) send(bindfs, 'exec', node, 'tar', '-xC', '/opt')
    await this.onEachNode(
      `mkdir -p ${FAULTS_FOLDER}; [ -e /etc/localtime ] || touch /etc/localtime; ${MOUNT_FUSE}`,
    )
    await makeTraefikImage(null, send)
  }

  async #createOutsideStacks(): Promise<void> {
    const create = (options: string, image: string) =>
      this.docker(`service create -d --no-resolve-image --network edge ${options} ${image} sh -c '${SERVE}'`)
    // CapRover and Dokploy build an image on the manager, without pushing it to a registry.
    await this.docker(`tag ${WEB_1} registry.lab:5000/img-captain-wiki:1`)
    await create(
      `--name srv-captain--wiki --constraint node.id==$(docker info -f '{{.Swarm.NodeID}}') --mount src=captain--wiki,dst=/data`,
      'registry.lab:5000/img-captain-wiki:1',
    )
    await create(
      '--name crm-x7k2pq --constraint node.role==manager --update-order start-first --rollback-order start-first --update-failure-action rollback',
      WEB_1,
    )
    const project = {
      services: {
        dns: { image: WEB_1, restart: 'unless-stopped', volumes: ['data:/data'] },
        setup: { image: WEB_1, command: ['echo'] },
      },
      volumes: { data: {} },
    }
    await this.shell(
      'node2',
      `docker run -d --name tunnel --restart always --network edge ${WEB_1}
      mkdir -p /srv/home; cd /srv/home; printf %s "$1" >compose.yml; docker compose up -d`,
      JSON.stringify(project),
    )
  }
}
