// Whether volumes are mounted with the same password, told without the password.
import { createHmac, randomBytes } from 'node:crypto'
import { passwordsIn } from '../../../shared/storage/volumeOptions.ts'

/** Another one each time the program runs: a mark that got out would tell nobody anything. */
const key = randomBytes(32)

/** The same for the same passwords. @param options of a volume’s driver, as the engine has them */
export const passwordMark = (options: Readonly<Record<string, string>>): string =>
  createHmac('sha256', key)
    .update(JSON.stringify(passwordsIn(options)))
    .digest('base64')
