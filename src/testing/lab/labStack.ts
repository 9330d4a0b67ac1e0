// Deploys and removes stacks with the Docker CLI on the first manager of the test swarm.
import { expect } from 'vitest'
import { labScript, tryOn } from './labMachines.ts'
import { dockerOn } from './labApp.ts'
import { eventually } from './eventually.ts'

/** Waits until Docker has removed all the stack's networks. Before that, the stack name cannot be reused. */
export async function removeStack(stack: string): Promise<void> {
  await eventually(() => {
    tryOn(1, 'docker', 'stack', 'rm', stack)
    expect(tryOn(1, 'docker', 'network', 'ls', '-q', '--filter', `name=${stack}_`).trim()).toBe('')
  }, 90_000)
}

/** Copies the files to one folder on node1 and deploys `stack.yml` from it. */
export function deployByCli(
  stack: string,
  files: Readonly<Record<string, string>>,
  ...options: string[]
): string {
  for (const [path, text] of Object.entries(files)) {
    const encoded = Buffer.from(text).toString('base64')
    const write = `mkdir -p /tmp/${stack} && echo ${encoded} | base64 -d > /tmp/${stack}/${path}`
    labScript('exec', 'node1', 'sh', '-c', write)
  }
  return dockerOn(1, 'stack', 'deploy', ...options, '-c', `/tmp/${stack}/stack.yml`, stack)
}
