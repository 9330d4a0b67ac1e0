// Compares a project's translation with the output of `docker compose config`.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { isDeliberate, isUnrunnable } from './deliberateChanges.ts'
import { loadProject, type Command } from './projectFolder.ts'
import { listComposeSettings, listStackSettings } from './settings.ts'

/** Returns a line for each setting that differs silently, or for a refusal of a project that Swarm can run. */
export async function findSilentDifferences(command: Command, model: unknown): Promise<string[]> {
  const compose = listComposeSettings(model)
  const project = await loadProject(command).catch(errorMessage)
  if (typeof project === 'string') return [`refused: ${project}`]
  const errors = project.problems.filter(({ severity }) => severity === 'error')
  if (project.file === null || errors.length > 0)
    return isUnrunnable(compose) ? [] : errors.map(({ path, message }) => `refused: ${path}: ${message}`)
  // A service's name can contain dots.
  const services = project.file.services
    .map(({ name }) => `services.${name}`)
    .toSorted()
    .toReversed()
  const ours = listStackSettings(project, project.file)
  return [...new Set([...compose.keys(), ...ours.keys()])].flatMap((path) => {
    const owner = services.find((each) => path.startsWith(`${each}.`)) ?? path.split('.', 2).join('.')
    const difference = {
      owner,
      key: path.slice(owner.length + 1),
      compose: compose.get(path),
      ours: ours.get(path),
    }
    if (difference.compose === difference.ours || isDeliberate(difference, { project, compose, ours }))
      return []
    return `${path}: ${JSON.stringify(difference.compose)} in Compose, but ${JSON.stringify(difference.ours)}`
  })
}
