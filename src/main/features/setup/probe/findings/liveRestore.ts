// live-restore keeps containers running while the daemon is down. It is incompatible with swarm mode.
import type { Finding } from '../../../../../shared/model/setup.ts'
import { rootRemedy, blocking, manualRemedy, passed, toRemedyTarget, type Inspection } from './finding.ts'
import { dockerService } from './dockerServiceCommands.ts'

const file = '/etc/docker/daemon.json'

export function liveRestoreFinding(inspection: Inspection): Finding {
  const { facts, snap, liveRestoreInFile } = inspection.reading
  if (facts.docker.liveRestore !== true) return passed('liveRestore', 'live-restore is off')
  const remedy = { id: 'liveRestore.off', label: 'Turn live-restore off' }
  // Set it to `false` instead of removing it, because a reload ignores missing keys.
  const change = `python3 -c 'import re; t = open("${file}").read(); open("${file}", "w").write(re.sub(r"(\\"live-restore\\"\\s*:\\s*)true", r"\\1false", t))'`
  return blocking('liveRestore', 'live-restore is on', 'This setting is incompatible with swarm mode.', [
    liveRestoreInFile && facts.tools.includes('python3')
      ? rootRemedy(toRemedyTarget(inspection), {
          ...remedy,
          commands: [`cp -p ${file} ${file}.before-swarm`, change, ...dockerService(facts, snap).reload],
          note: `Changes only this setting and saves a backup as ${file}.before-swarm. Containers keep running.`,
        })
      : manualRemedy(toRemedyTarget(inspection), {
          ...remedy,
          commands: ['systemctl cat docker', `cat ${file} /etc/sysconfig/docker /etc/default/docker`],
          note: 'Remove the setting (--live-restore or "live-restore": true), then restart Docker.',
        }),
  ])
}
