# Secrets, health checks, an internal network and an NFS volume.
version: "3.7"
services:
  catalog:
    image: library.example/catalog:3
    hostname: catalog
    command: serve http://scans/covers --admin ":7501"
    networks:
      staff: {aliases: [books]}
    healthcheck:
      test: ["CMD", "probe", "-q", "http://localhost:7500/ready"]
      interval: 25s
      timeout: 4s
      retries: 6
    deploy: {endpoint_mode: dnsrr}
  loans:
    image: library.example/loans:3
    secrets: [signing_key, outside]
    deploy:
      update_config: {order: start-first, failure_action: rollback}
  reminders:
    image: library.example/reminders:3
    secrets:
      - {source: mail_token, target: mail, mode: 0440}
  scans:
    image: library.example/scans:3
    volumes:
      - {type: volume, source: scans, target: /scans}
    deploy:
      placement: {constraints: ["node.labels.scanner == true", node.labels.floor==2]}
networks:
  staff: {internal: true}
secrets:
  signing_key: {file: files/token}
  mail_token: {file: ./files/token}
  outside: {external: true}
volumes:
  scans:
    driver_opts: {type: nfs, device: ":/export/scans", o: "addr=192.0.2.7,hard,ro"}
