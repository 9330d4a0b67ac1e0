// Hides passwords in the values of a merge conflict, which can be a setting, a part of a file or a whole file.
import { maskSecrets, mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { MASKED_VALUE } from '../../services/index.ts'
import { maskText } from '../revisions/maskVariables.ts'

const MAX_SHOWN_CHARS = 20_000

export function maskConflictValue(key: string, value: string, secretValues: readonly string[]): string {
  // The last part of a path such as `services.db.environment.PASSWORD` or `secrets.db.name` is the setting.
  const name = key.replace(/^.*?\.(?:environment|labels|command)\.|^.*\./, '')
  const isDeclaration = /^(?:secrets|configs|services)\.[^.]+$|(?:^|\.)secrets$/.test(key)
  if (!isDeclaration && mayBeSecret(name) && mayBeSecret(name, value)) return MASKED_VALUE
  const masked = value
    .slice(0, MAX_SHOWN_CHARS)
    .replace(
      /^([ \t"'-]*(?:export )?([\w.-]+)["']?(?:[ \t]*[=:][ \t]*|[ \t]+))(\S.*)$/gm,
      (line, prefix: string, variable: string, rest: string) =>
        mayBeSecret(variable) && mayBeSecret(variable, rest) ? prefix + MASKED_VALUE : line,
    )
  return maskText(secretValues, maskSecrets(masked, MASKED_VALUE))
}
