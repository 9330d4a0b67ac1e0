// live-restore keeps containers while the engine is away; the engine refuses a swarm while it is on.
import type { Finding } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, byHand, fine, patientOf, type Seen } from './finding.ts'
import { dockerService } from './service.ts'

const file = '/etc/docker/daemon.json'

export function liveRestoreFinding(seen: Seen): Finding {
  const { facts, snap, liveRestoreInFile } = seen.reading
  if (facts.docker.liveRestore !== true) return fine('liveRestore', 'live-restore is off')
  const what = { id: 'liveRestore.off', label: 'Turn live-restore off' }
  // It becomes `false` rather than going away: a reload reads only what is there.
  const change = `python3 -c 'import re; t = open("${file}").read(); open("${file}", "w").write(re.sub(r"(\\"live-restore\\"\\s*:\\s*)true", r"\\1false", t))'`
  return blocking('liveRestore', 'live-restore is on', 'The engine refuses to be in a swarm while it is.', [
    liveRestoreInFile && facts.tools.includes('python3')
      ? asRoot(patientOf(seen), {
          ...what,
          commands: [`cp -p ${file} ${file}.before-swarm`, change, ...dockerService(facts, snap).reload],
          note: `Only this setting changes; the file as it was stays in ${file}.before-swarm. Containers go on.`,
        })
      : byHand(patientOf(seen), {
          ...what,
          commands: ['systemctl cat docker', `cat ${file} /etc/sysconfig/docker /etc/default/docker`],
          note: 'Take it out where it is set (--live-restore, or "live-restore": true), then restart Docker.',
        }),
  ])
}
