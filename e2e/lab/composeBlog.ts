// A blog that runs with Compose on node1: a built web image, uploads, `.env`, and PostgreSQL under the tag `latest`.
import type { FreshLab } from './freshLab.ts'

const REGISTRY = 'registry.lab:5000'

const BLOG_FILE = `services:
  web:
    build: ./web
    restart: unless-stopped
    stop_grace_period: 1s
    depends_on: [db]
    ports: ['8080:80']
    volumes: ['./uploads:/uploads', './blog.conf:/etc/blog.conf:ro']
  db:
    image: ${REGISTRY}/postgres:latest
    container_name: blog-db
    restart: always
    environment:
      POSTGRES_PASSWORD: \${DB_PASSWORD}
    volumes: ['dbdata:/var/lib/postgresql/data']
volumes:
  dbdata:
`

export function composeBlog(lab: FreshLab) {
  const sh = async (script: string, ...args: string[]) =>
    (await lab.exec('node1', 'sh', '-ec', script, 'sh', ...args)).trim()
  const sql = (query: string) =>
    sh(
      `db() { docker exec $(docker ps -q -f name=blog.db) "$@"; }
      for try in $(seq 120); do db pg_isready -qh 127.0.0.1 2>/dev/null && break; sleep 1; done
      db psql -U postgres -Atc "$1"`,
      query,
    )
  const latest = `${REGISTRY}/postgres:latest`
  return {
    sh,
    sql,
    /** Afterward, `latest` is an image that cannot open the data, in the registry and, if `isPulled`, on the node. */
    async start({ isPulled = false } = {}) {
      await lab.lab('databases')
      await sh(
        `docker tag ${REGISTRY}/postgres:15 ${latest}; docker push -q ${latest}
        mkdir -p /opt/blog/web /opt/blog/uploads; cd /opt/blog
        printf %s "$1" >compose.yaml; echo DB_PASSWORD=secret-of-the-blog >.env; chmod 600 .env
        echo photo >uploads/cat.jpg; echo title >blog.conf
        printf 'FROM ${REGISTRY}/web:1.0\\nENV BUILT=here\\n' >web/Dockerfile
        docker compose up -d --quiet-pull`,
        BLOG_FILE,
      )
      await sql('CREATE TABLE posts AS SELECT generate_series(1, 1000) AS id')
      const push = `docker pull -q ${REGISTRY}/crash:1.0; docker tag ${REGISTRY}/crash:1.0 ${latest}; docker push -q ${latest}`
      await lab.exec('node2', 'sh', '-ec', push)
      if (isPulled) await sh(`docker rmi ${REGISTRY}/postgres:15; docker pull -q ${latest}`)
    },
    read: async () => ({
      rows: await sql('SELECT count(*) FROM posts'),
      files: await sh(
        `docker exec $(docker ps -q -f name=blog.web) sh -c 'cat /uploads/* /etc/blog.conf; echo $BUILT'`,
      ),
      servers: await sh("pgrep -fc '^postgres: checkpointer'"),
    }),
    checksum: () => sh('find /opt/blog -type f | sort | xargs cksum'),
  }
}

export const WHOLE_BLOG = { rows: '1000', files: 'photo\ntitle\nhere', servers: '1' }
