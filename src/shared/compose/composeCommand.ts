import type { ProjectStart } from '../model/swarm/projectStart.ts'
import { shellLine } from '../text/shellQuote.ts'

/** Runs Compose on a project's own files. If they would start a newer image or an empty volume, stdin overrides that. */
export function toComposeCommand(
  start: ProjectStart,
  args: readonly string[],
  compose = 'docker compose',
): string {
  const { project, folder, files, envFiles } = start
  const changed = start.services.filter(({ image, volumes }) => image !== undefined || volumes.length > 0)
  const override = {
    services: Object.fromEntries(
      changed.map(({ name, image, volumes }) => [
        name,
        { image, volumes: volumes.map(({ source, target }) => `${source}:${target}`) },
      ]),
    ),
    volumes: Object.fromEntries(
      changed.flatMap(({ volumes }) => volumes.map(({ source }) => [source, { external: true }])),
    ),
  }
  const input = changed.length === 0 ? '' : `${shellLine(['printf', '%s', JSON.stringify(override)])} | `
  const flags = [
    ...envFiles.flatMap((path) => ['--env-file', path]),
    ...[...files, ...(input === '' ? [] : ['-'])].flatMap((path) => ['-f', path]),
  ]
  return `${shellLine(['cd', folder])} && ${input}${compose} ${shellLine(['-p', project, '--project-directory', '.', ...flags, ...args])}`
}

/** A stopped service gets its container back, so that its anonymous volumes stay attached. */
export function toRestartCommand(start: ProjectStart, compose?: string): string {
  const all = start.services.map(({ name }) => name)
  const running = start.services.flatMap(({ name, isStopped }) => (isStopped === true ? [] : name))
  const up = (...args: string[]) => toComposeCommand(start, ['up', ...args], compose)
  return running.length === all.length
    ? up('-d', ...all)
    : `${up('--no-start', ...all)} && ${up('-d', '--no-deps', ...running)}`
}
