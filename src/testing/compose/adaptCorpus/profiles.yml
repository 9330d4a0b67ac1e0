services:
  web:
    image: nginx
    depends_on: [db]
  db:
    image: postgres
  debug:
    image: busybox
    profiles: [debug]
  tools:
    image: busybox
    profiles: ['tools', 'debug']
  one-shot:
    image: registry.lab:5000/web:1.0
    command: ['migrate']
  late:
    image: registry.lab:5000/web:1.0
    depends_on:
      one-shot: { condition: service_completed_successfully }
      db: { condition: service_healthy, restart: true, required: false }
