name: modern
include:
  - extra.yml
services:
  app:
    build: { context: ./app, dockerfile: Dockerfile.prod, target: run, ssh: [default] }
    image: registry.lab:5000/modern/app:2
    platform: linux/arm64
    pull_policy: build
    attach: false
    annotations: { a: b }
    develop: { watch: [{ path: ., action: rebuild }] }
    post_start: [{ command: ['echo'] }]
    env_file:
      - path: ./base.env
      - path: ./maybe.env
        required: false
    label_file: labels.txt
    use_api_socket: true
    dns_opt: ['ndots:1']
    secrets: [token, { source: key, target: key.pem, mode: '0400' }]
    configs:
      - source: settings
        target: /etc/settings.ini
    healthcheck:
      test: ['CMD', 'true']
      start_interval: 2s
    volumes:
      - type: bind
        source: ./data
        target: /data
        bind: { create_host_path: true }
      - type: tmpfs
        target: /cache
        tmpfs: { size: 64m }
      - type: image
        source: alpine
        target: /alpine
    extra_hosts: ['host.docker.internal:host-gateway']
configs:
  settings:
    content: |
      [main]
      price = 5$$
  other:
    environment: OTHER
secrets:
  token: { environment: TOKEN }
  key: { file: ./key.pem }
models:
  llm: { model: ai/smollm2 }
