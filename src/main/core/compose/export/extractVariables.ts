// Moves the passwords in services' environments into variables, so that they do not end up in Git or in a history.
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { LiveStack } from './deployedObjectSchemas.ts'
import { variablePlaceholder } from './formatStackFile.ts'

/**
 * Changes the services, and returns the variables. The file requires each of them, because `docker stack deploy`
 * would otherwise deploy an empty password.
 */
export function extractVariables(
  { services }: Pick<LiveStack, 'services'>,
  prefix = '',
): Record<string, string> {
  const variables: Record<string, string> = {}
  for (const container of services.flatMap(({ Spec }) => Spec.TaskTemplate.ContainerSpec ?? []))
    container.Env = container.Env.map((line) => {
      const [, key, value] = /^([^=]+)=(.+)$/s.exec(line) ?? []
      if (key === undefined || value === undefined || !mayBeSecret(key, value)) return line
      const base = `${prefix}${key}`.replace(/\W|^(?=\d)/g, '_')
      let name = base
      for (let count = 2; (variables[name] ?? value) !== value; count++) name = `${base}_${count}`
      variables[name] = value
      return `${key}=${variablePlaceholder(`${name}:?`)}`
    })
  return variables
}
