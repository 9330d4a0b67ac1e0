// Checks a server for security risks: open swarm ports, SSH password logins and an unprotected Docker API.
import { restrictRemedyId, type MachineFinding } from '#shared/model/setup/setup.ts'
import { restrictCommands } from '../../firewallPlan.ts'
import { manualRemedy, passed, rootRemedy, toRemedyTarget, warning, type Inspection } from './finding.ts'

const risk = 'Overlay network traffic has no authentication, so restrict the swarm ports to the other nodes.'

function firewallFinding(inspection: Inspection): MachineFinding {
  const {
    openPorts,
    reading: { facts },
  } = inspection
  if (facts.root === 'none')
    return warning(
      'firewall',
      'The swarm ports may be open to everyone',
      `${risk} Swarmdeck needs root access to check and restrict the ports.`,
    )
  if (openPorts?.length === 0 && facts.hasPortRules !== true)
    return passed('firewall', 'The firewall blocks access to the swarm ports from unknown addresses')
  const text =
    facts.hasPortRules === true
      ? 'The firewall rules for the swarm ports are left over from an earlier setup'
      : openPorts === undefined
        ? 'The firewall rules could not be read'
        : `No firewall rule protects ${openPorts.join(', ')}`
  return warning('firewall', text, risk, [
    rootRemedy(toRemedyTarget(inspection), {
      id: restrictRemedyId,
      label: 'Restrict the swarm ports',
      commands: restrictCommands,
      note: `${risk} After the servers join, Swarmdeck will add rules to this server’s firewall. The rules persist across reboots and do not affect SSH or published ports. They will be removed if the network test fails. Swarmdeck cannot check your hosting provider’s firewall.`,
    }),
  ])
}

export function exposureFindings(inspection: Inspection): MachineFinding[] {
  const { acceptsPasswords, plainTcp } = inspection.reading.remoteAccess
  const target = toRemedyTarget(inspection)
  const findings = [firewallFinding(inspection)]
  if (acceptsPasswords === true)
    findings.push(
      warning(
        'sshPasswords',
        'SSH accepts passwords',
        'Passwords can be guessed. You can continue now and switch SSH to keys later.',
        [
          manualRemedy(target, {
            id: 'ssh.keysOnly',
            label: 'Allow only SSH keys',
            commands: [
              "sed -i '1i PasswordAuthentication no' /etc/ssh/sshd_config",
              'sshd -t && (systemctl reload ssh || systemctl reload sshd)',
            ],
            note: 'First check that you and Swarmdeck can log in with a key, or you will be locked out. Then run the commands as root.',
          }),
        ],
      ),
    )
  if (plainTcp.length > 0)
    findings.push(
      warning(
        'dockerTcp',
        `Docker listens on ${plainTcp.join(', ')} without TLS authentication`,
        'Anyone who can reach this port has root access to the server. Remove the address from “hosts” in /etc/docker/daemon.json or from the -H option of dockerd, then restart Docker. Swarm does not need this port.',
      ),
    )
  return findings
}
