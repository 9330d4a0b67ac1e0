// Detects static sites and generates the nginx stage that serves static files.
import { pinnedImage } from '#shared/imageTags.ts'
import { lines, type Detect } from './detectorHelpers.ts'

/**
 * @param from the source argument of the COPY instruction for the site's files
 * @param kind `app` means a single-page app. If it has no 404 page, nginx serves index.html for unknown
 * paths.
 */
export function nginxStage(from: string, port: number, kind: 'app' | 'pages'): string[] {
  const config = [
    'server {',
    `  listen ${port};`,
    '  root /usr/share/nginx/html;',
    '  absolute_redirect off;',
    '  gzip on;',
    '  gzip_types text/css text/javascript application/javascript application/json image/svg+xml;',
    '  error_page 404 /404.html;',
    // Never serve dotfiles such as .env and .git.
    '  location ~ /\\.(?!well-known/) { return 404; }',
    `  location / { try_files $uri $uri.html $uri/ ${kind === 'app' ? '@other' : '=404'}; }`,
    ...(kind === 'app'
      ? [
          '  location @other {',
          '    if (-f $document_root/404.html) { return 404; }',
          '    try_files /200.html /index.html =404;',
          '  }',
        ]
      : []),
    '}',
  ]
  return [
    `FROM ${pinnedImage('nginx')}`,
    `COPY ${from} /usr/share/nginx/html`,
    [
      "RUN printf '%s\\n' \\",
      ...config.map((line) => `  '${line}' \\`),
      '  > /etc/nginx/conf.d/default.conf',
    ].join('\n'),
    `EXPOSE ${port}`,
  ]
}

export const staticSite: Detect = async ({ paths }, overrides) => {
  const folder = ['', 'public/', 'dist/', 'docs/', 'www/', 'site/'].find((each) =>
    paths.has(`${each}index.html`),
  )
  if (folder === undefined) return null
  const port = overrides.port ?? 80
  return {
    title: 'Static pages',
    version: '',
    port,
    build: '',
    start: '',
    takes: [],
    dockerfile: lines(...nginxStage(folder === '' ? '.' : folder, port, 'pages')),
    because: `${folder}index.html`,
  }
}
