// The file names that Docker Compose looks for, in its order of preference.

export const COMPOSE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
]

/** Returns the files that Compose reads in a folder without `-f`, or nothing. */
export function findDefaultFiles(names: readonly string[], candidates = COMPOSE_NAMES): string[] {
  const main = candidates.find((name) => names.includes(name))
  const override = main?.includes('compose') ? OVERRIDE_NAMES.find((name) => names.includes(name)) : undefined
  return [main, override].filter((name) => name !== undefined)
}
