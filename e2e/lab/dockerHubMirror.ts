// The lab's hosts cannot reach Docker Hub, so their registry mirrors it with substitute images.
import type { FreshLab } from './freshLab.ts'

export const REGISTRY = 'registry.lab:5000'

/** Also works on servers that have no Docker yet. */
export async function enableMirror(machines: FreshLab, nodes: readonly string[]): Promise<void> {
  const script = `sed -i 's|^{|{ "registry-mirrors": ["http://${REGISTRY}"],|' /etc/docker/daemon.json
if [ -e /var/run/docker.pid ]; then kill -HUP $(cat /var/run/docker.pid); fi`
  await Promise.all(nodes.map((node) => machines.exec(node, 'sh', '-ec', script)))
}

/** Publishes one of the node's images as an official image, such as `postgres:17`. */
export async function pushToMirror(
  machines: FreshLab,
  node: string,
  source: string,
  officialImage: string,
): Promise<void> {
  const target = `${REGISTRY}/library/${officialImage}`
  await machines.exec(node, 'sh', '-ec', `docker tag ${source} ${target}; docker push -q ${target}`)
}
