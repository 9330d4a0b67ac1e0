// A Compose project like a PHP site: a pulled image, a user other than root, and one folder of code and uploads.
import type { Files } from '../stacks/writeFiles.ts'

/** `?upload=NAME` stores a file, and `?edit=PATH` changes one. Each response lists the whole site. */
const SCRIPT = `#!/bin/sh
cd /site
case $QUERY_STRING in
  upload=*) echo "upload" >"uploads/\${QUERY_STRING#*=}" ;;
  edit=*) echo "edited by the app" >>"\${QUERY_STRING#*=}" ;;
esac
printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' "$GREETING"
busybox find . -type f ! -path './cgi-bin/*' | busybox xargs busybox grep -H . | busybox sort
busybox find . -type f ! -path './cgi-bin/*' ! -user 1000
`

export const siteCompose = (port: string): string => `services:
  web:
    image: registry.lab:5000/web:1.0
    user: "1000:1000"
    command: httpd -f -p 8000 -h /site
    environment: { GREETING: "\${GREETING:-hello}" }
    ports: [{ target: 8000, published: "${port}", mode: host }]
    volumes: [./www:/site]
    stop_grace_period: 0s
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }
`

export const siteFiles = (port: string): Files => ({
  'compose.yaml': siteCompose(port),
  '.gitignore': 'www/uploads/*\n!.htaccess\n',
  'www/cgi-bin/site': SCRIPT,
  'www/index.html': 'index 0\n',
  'www/uploads/.htaccess': 'deny\n',
})

/** More files than a stack's own files can hold. */
export const libraryFiles = (count: number, text: string): Files =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`www/lib/${index % 20}/${index}.php`, `${text} ${index}\n`]),
  )
