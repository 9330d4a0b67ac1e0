// Like `docker stack deploy`, Swarmdeck keeps only one entry per published port when it merges files. This
// check warns about the entries that are lost.
import type { ComposeFile, ComposePort } from '../composeFile.ts'
import type { Path, Problems } from '../load/problems.ts'
import type { Span } from '../load/yamlTree.ts'

/** Compares the ports in the original `files` with the ports that are left in `merged`. */
export function warnAboutDroppedPorts(
  files: readonly ComposeFile[],
  merged: ComposeFile,
  spanAt: (path: Path) => Span | null,
  problems: Problems,
): void {
  for (const { name, ports = [] } of merged.services) {
    const mergedPorts = new Set(ports.map(formatPort))
    const declared = files.flatMap(({ services }) => services.find((each) => each.name === name)?.ports ?? [])
    const path = ['services', name, 'ports']
    for (const port of new Set(declared.map(formatPort))) {
      if (mergedPorts.has(port)) continue
      problems.warning(
        'portLost',
        path,
        spanAt(path),
        `Port ${port} will be dropped from ${name}. When files are merged, only the last entry for each published port is kept. If several entries have no published port, only the last one is kept.`,
        'docker stack deploy also drops this port. Define the service in a single file to keep all its ports.',
      )
    }
  }
}

const formatPort = ({ published, target, protocol, mode }: ComposePort): string =>
  `${published === 0 ? '' : `${published}:`}${target}/${protocol === '' ? 'tcp' : protocol}${mode === 'host' ? ' (host)' : ''}`
