// Deletes a service's logs on one node. A log limit alone frees no space: Swarm keeps the stopped container with
// its log, and a new task cannot start on a full disk. Docker has no API for this.
import { z } from 'zod'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import type { Host } from '#core/hosts/host.ts'

const containerList = z.array(z.object({ Id: z.string().regex(/^\w+$/) }))

export async function deleteLogs(
  host: Pick<Host, 'engine' | 'shell'>,
  serviceId: string,
  signal: AbortSignal,
): Promise<void> {
  const engine = await host.engine(signal)
  const filters = { label: [`${SERVICE_ID_LABEL}=${serviceId}`] }
  const containers = parseRecord(
    containerList,
    await listContainers(engine, signal, { all: true, filters }),
    'the containers',
  )
  const root = await readDockerRootDir(engine, signal)
  const files = containers.map(({ Id }) => `${shellQuote(`${root}/containers/${Id}/${Id}-json.log`)}*`)
  const shell = await host.shell(signal)
  // Docker keeps the file open, so removing it would not free its space.
  await shell.runOrThrow(
    `for log in ${files.join(' ')}; do [ ! -f "$log" ] || true >"$log" || exit 1; done`,
    { signal, asRoot: true },
  )
}
