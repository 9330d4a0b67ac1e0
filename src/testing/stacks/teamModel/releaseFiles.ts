// Writes a release as the files of the stack `shop`.
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { Release } from './model.ts'

export function toSource({ image, host, password, mode, feature, extra, config, secret }: Release) {
  const compose = `services:
  web:
    image: ${image.replace(/[^:]+$/, '')}\${TAG}
    stop_grace_period: 1s
    env_file: [web.env]
    environment:
      HOST: \${DB_HOST}
      PASSWORD: \${DB_PASSWORD}
      MODE: ${mode}
      ${extra ? 'EXTRA: ${EXTRA:-default}' : ''}
    configs: [site]
    secrets: [token]
    volumes: ['/etc/passwd:/host/passwd:ro']
    deploy:
      update_config: {failure_action: rollback}
  # It has no tasks, because the nodes lack its folders.
  worker:
    image: ${image.replace(/[^:]+$/, '')}\${WORKER_TAG:-1.0}
    volumes:
      - \${SPOOL:-/srv/spool}:/spool:ro
      ${extra ? '- ~/${EXTRA:-default}:/extra:ro' : ''}
    deploy: {replicas: 0}
configs:
  site: {file: site.conf}
secrets:
  token: {file: token.txt}
`
  const files = {
    'compose.yml': compose,
    '.env': `TAG=${getTag(image)}\nDB_HOST=${host}\n${extra ? `EXTRA=${extra}\n` : ''}`,
    'web.env': `FEATURE=${feature}\n`,
    'site.conf': config,
    'token.txt': secret,
  }
  return {
    files: Object.entries(files).map(([path, text]) => ({ path, text })),
    compose: ['compose.yml'],
    env: { DB_PASSWORD: password, HOME: `/home/${extra ?? 'nobody'}`, ...(extra && { SPOOL: '~/spool' }) },
  }
}

export const listWorkerFolders = ({ extra }: Release): string[] =>
  extra ? [`/home/${extra}/${extra}`, `/home/${extra}/spool`] : ['/srv/spool']

/** Replaces values in the saved files, as a person does in the editor. */
export function editSource(
  source: StackSource,
  { image, password, ...values }: Partial<Release>,
): StackSource {
  const edit = (original: string): string => {
    let text = original
    if (image) text = text.replace(/image: .*/, `image: ${image}`)
    for (const [field, value] of Object.entries(values))
      text = text.replace(new RegExp(`${field}-\\d+`), value)
    return text
  }
  return {
    ...source,
    files: source.files.map((file) => ({ ...file, text: edit(file.text) })),
    env: {
      ...source.env,
      ...(password && { DB_PASSWORD: password }),
      // A pipeline passes its `.env` as variables.
      ...(values.host && source.readsDotEnv === false && { DB_HOST: values.host }),
    },
  }
}

const getTag = (image: string): string => image.slice(image.lastIndexOf(':') + 1)
