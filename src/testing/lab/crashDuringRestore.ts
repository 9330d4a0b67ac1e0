// A child process that simulates a crash during a restore. Its arguments are a home folder and an action. It
// starts the action, and kills itself with SIGKILL while the backup is being loaded.
import { action } from '#shared/actions/index.ts'
import { keychain } from '../appFixture.ts'
import { labApp } from './labApp.ts'

const [homeDir = '', input = ''] = process.argv.slice(2)
const lab = await labApp([1, 2, 3], false, { homeDir, secrets: keychain })
const operation = await lab.run(action.parse(JSON.parse(input)))
await lab.until(operation, ({ steps }) => steps.some(({ detail }) => detail.startsWith('Loading ')))
process.kill(process.pid, 'SIGKILL')
