// Checks that referenced networks, volumes, secrets and configs are declared, and that published ports are unique.
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import type { Path, Problems } from '../load/problems.ts'
import type { Span } from '../load/yamlTree.ts'
import { findClosest } from './typoSuggestions.ts'

/** `spanAt` returns the source position of a key path, or null if no file contains that key. */
export function checkReferences(
  file: ComposeFile,
  spanAt: (path: Path) => Span | null,
  problems: Problems,
): void {
  const reportUndefined = (
    path: Path,
    kind: string,
    name: string,
    declaredNames: readonly string[],
  ): void => {
    const suggestion = findClosest(name, declaredNames)
    const hint =
      suggestion === null
        ? `Declare ${name} under “${kind}s”. If the ${kind} already exists, add “external: true”.`
        : `Did you mean ${suggestion}?`
    problems.error('undefined', path, spanAt(path), `The ${kind} ${name} is not declared in this file.`, hint)
  }
  for (const service of file.services) {
    const path = ['services', service.name]
    if (service.image === '') {
      problems.error(
        'missing',
        path,
        spanAt(path),
        `The service ${service.name} has no image.`,
        service.ignored.includes('build')
          ? 'Swarm does not build images, so set “image” for the service. To let Swarmdeck build it, use swarmdeck up, or “Translate” in the stack editor.'
          : 'Set “image” for the service. Swarm does not build images.',
      )
    }
    const networks = Object.keys(file.networks)
    for (const [index, name] of Object.keys(service.networks ?? {}).entries()) {
      if (name === 'default' || networks.includes(name)) continue
      reportUndefined(
        spanAt([...path, 'networks', name]) === null
          ? [...path, 'networks', index]
          : [...path, 'networks', name],
        'network',
        name,
        networks,
      )
    }
    for (const [index, mount] of (service.volumes ?? []).entries()) {
      if (mount.type !== 'volume' || (mount.source ?? '') === '') continue
      if (!Object.hasOwn(file.volumes, mount.source ?? ''))
        reportUndefined([...path, 'volumes', index], 'volume', mount.source ?? '', Object.keys(file.volumes))
    }
    for (const kind of ['secret', 'config'] as const) {
      for (const [index, use] of (service[`${kind}s`] ?? []).entries()) {
        if (!Object.hasOwn(file[`${kind}s`], use.source))
          reportUndefined([...path, `${kind}s`, index], kind, use.source, Object.keys(file[`${kind}s`]))
      }
    }
  }
  checkPorts(file.services, spanAt, problems)
}

function checkPorts(
  services: readonly ComposeService[],
  spanAt: (path: Path) => Span | null,
  problems: Problems,
): void {
  const serviceByPort = new Map<string, string>()
  for (const service of services) {
    for (const port of service.ports ?? []) {
      if (port.published === 0 || port.mode === 'host') continue
      const protocol = port.protocol === '' ? 'tcp' : port.protocol
      const key = `${port.published}/${protocol}`
      const otherService = serviceByPort.get(key)
      const path = ['services', service.name, 'ports']
      if (otherService !== undefined) {
        const message =
          otherService === service.name
            ? `${service.name} publishes port ${key} twice, which Swarm will reject.`
            : `${service.name} and ${otherService} both publish port ${key}, which Swarm will reject.`
        problems.warning(
          'duplicatePort',
          path,
          spanAt(path),
          message,
          'A published port can route to only one service. Choose a different port.',
        )
      }
      serviceByPort.set(key, service.name)
    }
  }
}
