// Ports that are lost where files are merged: one is kept for each published number, as `docker stack deploy` does.
import type { ComposeFile, ComposePort } from '../composeFile.ts'
import type { Path, Problems } from '../load/problems.ts'
import type { Span } from '../load/tree.ts'

/** @param files what `merged` was made of */
export function warnOfLostPorts(
  files: readonly ComposeFile[],
  merged: ComposeFile,
  spanAt: (path: Path) => Span | null,
  problems: Problems,
): void {
  for (const { name, ports = [] } of merged.services) {
    const kept = new Set(ports.map(inWords))
    const given = files.flatMap(({ services }) => services.find((each) => each.name === name)?.ports ?? [])
    const path = ['services', name, 'ports']
    for (const lost of new Set(given.map(inWords))) {
      if (kept.has(lost)) continue
      problems.warning(
        'portLost',
        path,
        spanAt(path),
        `The port ${lost} of ${name} is left out: of ports with one published number, or with none, merging keeps the last.`,
        'docker stack deploy leaves it out, too. Put the service into one file to keep them all.',
      )
    }
  }
}

const inWords = ({ published, target, protocol, mode }: ComposePort): string =>
  `${published === 0 ? '' : `${published}:`}${target}/${protocol === '' ? 'tcp' : protocol}${mode === 'host' ? ' (host)' : ''}`
