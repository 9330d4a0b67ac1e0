// `node scripts/run.mjs lab/labS3 [FOLDER]`: adds an S3 server and the restic image to a running lab, and prints the
// settings of the destination. Runs until Ctrl-C or `lab.sh down`.
import { startLabS3 } from '#testing/backups/labS3.ts'

const { place, secretKey, restic, stop, exited } = await startLabS3(
  process.argv[2] ?? process.env['LAB'] ?? '/var/tmp/swarmdeck-lab',
)
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => void stop())
process.stdout.write(`${JSON.stringify({ place, secretKey, restic }, null, 2)}\n`)
await exited
