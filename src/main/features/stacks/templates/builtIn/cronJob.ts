// The container runs its own cron daemon, so the swarm needs no scheduler.
import { pinnedImage } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const cronJob = defineTemplate({
  id: 'cron-job',
  name: 'Cron job',
  version: '1',
  sentence: 'A script on a schedule',
  category: 'Development',
  memory: '128 MiB',
  asks: [
    {
      name: 'JOB_IMAGE',
      label: 'Image',
      description: 'Must include BusyBox cron and the tools that the script needs.',
      value: pinnedImage('alpine'),
    },
    {
      name: 'TIME_ZONE',
      label: 'Time zone',
      description:
        'For example, CET-1CEST,M3.5.0,M10.5.0/3. Names such as Europe/Berlin need an image with tzdata.',
      value: 'UTC',
    },
  ],
  checkedAgainst: [{ repository: 'docker-library/official-images', version: '37079fb336' }],
  firstVisit: {
    access: 'none',
    note: 'Edit job.sh and crontab in the stack’s files. The job’s output is in the logs.',
  },
  compose: `services:
  cron:
    image: $JOB_IMAGE
    # busybox's cron writes what a job prints to the output of process 1, and so to the logs.
    entrypoint: ['crond', '-f', '-l', '8']
    environment:
      # Alpine knows no names of time zones, only the POSIX form.
      TZ: $TIME_ZONE
    configs:
      - source: crontab
        target: /etc/crontabs/root
        mode: 0600
      - source: job
        target: /usr/local/bin/job
        mode: 0755
    deploy:
      # Two would run the job twice.
      replicas: 1
      update_config:
        order: stop-first
      restart_policy:
        condition: any
        delay: 10s
      resources:
        limits:
          memory: 128M

configs:
  crontab:
    file: ./crontab
  job:
    file: ./job.sh
`,
  files: {
    crontab: `# minute hour day month weekday command
*/15 * * * * /usr/local/bin/job > /proc/1/fd/1 2>&1
`,
    'job.sh': `#!/bin/sh
set -eu
echo "$(date -Iseconds) the job runs on $(hostname)"
`,
  },
})
