// live-restore keeps containers running while the daemon is down. It is incompatible with swarm mode.
import type { Finding } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, byHand, fine, patientOf, type Seen } from './finding.ts'
import { dockerService } from './service.ts'

const file = '/etc/docker/daemon.json'

export function liveRestoreFinding(seen: Seen): Finding {
  const { facts, snap, liveRestoreInFile } = seen.reading
  if (facts.docker.liveRestore !== true) return fine('liveRestore', 'live-restore is off')
  const what = { id: 'liveRestore.off', label: 'Turn live-restore off' }
  // Set it to `false` instead of removing it, because a reload ignores missing keys.
  const change = `python3 -c 'import re; t = open("${file}").read(); open("${file}", "w").write(re.sub(r"(\\"live-restore\\"\\s*:\\s*)true", r"\\1false", t))'`
  return blocking('liveRestore', 'live-restore is on', 'This setting is incompatible with swarm mode.', [
    liveRestoreInFile && facts.tools.includes('python3')
      ? asRoot(patientOf(seen), {
          ...what,
          commands: [`cp -p ${file} ${file}.before-swarm`, change, ...dockerService(facts, snap).reload],
          note: `Changes only this setting and saves a backup as ${file}.before-swarm. Containers keep running.`,
        })
      : byHand(patientOf(seen), {
          ...what,
          commands: ['systemctl cat docker', `cat ${file} /etc/sysconfig/docker /etc/default/docker`],
          note: 'Remove the setting (--live-restore or "live-restore": true), then restart Docker.',
        }),
  ])
}
