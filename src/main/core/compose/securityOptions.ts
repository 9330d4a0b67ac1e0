// The only entry of `security_opt` that a project keeps.
import type { ComposeService } from './composeFile.ts'

export const isNoNewPrivileges = (option: string): boolean => /^no-new-privileges(?:[:=]|$)/.test(option)

/** As in Docker, the last entry wins, and an entry without a value is true. */
export const hasNoNewPrivileges = ({ security_opt: options = [] }: ComposeService): boolean =>
  /^[\w-]+(?:[:=](?:1|t|true))?$/i.test(options.findLast(isNoNewPrivileges) ?? '')
