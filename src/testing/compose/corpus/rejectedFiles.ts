// Stack files that `docker stack deploy` rejects, each named after its error. Most of the errors are detected
// only when the file is converted to API requests.

export const rejectedFiles: Readonly<Record<string, string>> = {
  badImage: `version: "3.8"
services:
  web:
    image: "APP:::1"
`,
  bindNoSource: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: bind, target: /data}
`,
  bindWithTmpfs: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: bind, source: /a, target: /data, tmpfs: {size: 1}}
`,
  bindWithVolume: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: bind, source: /a, target: /data, volume: {nocopy: true}}
`,
  clusterNoSource: `version: "3.11"
services:
  web:
    image: app:1
    volumes:
      - {type: cluster, target: /data}
`,
  credentialElsewhere: `version: "3.8"
services:
  web:
    image: app:1
    credential_spec: {config: spec}
configs:
  spec: {external: true, name: outside}
`,
  clusterUndefined: `version: "3.11"
services:
  web:
    image: app:1
    volumes:
      - {type: cluster, source: disk, target: /data}
`,
  cpus: `version: "3.8"
services:
  web:
    image: app:1
    deploy: {resources: {limits: {cpus: "many"}}}
`,
  cpusNano: `version: "3.8"
services:
  web:
    image: app:1
    deploy: {resources: {limits: {cpus: "0.0000000001"}}}
`,
  driverAndFile: `version: "3.8"
services:
  web:
    image: app:1
secrets: {x: {file: /etc/hostname, driver: vault}}
`,
  globalJobReplicas: `version: "3.9"
services:
  web:
    image: app:1
    deploy: {mode: global-job, replicas: 2}
`,
  globalReplicas: `version: "3.8"
services:
  web:
    image: app:1
    deploy: {mode: global, replicas: 2}
`,
  healthBoth: `version: "3.8"
services:
  web:
    image: app:1
    healthcheck: {disable: true, test: "x"}
`,
  networkHostUndefined: `version: "3.8"
services:
  web:
    image: app:1
    networks: [host]
`,
  noImage: `version: "3.8"
services:
  web: {command: x}
`,
  npipeNoSource: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: npipe, target: /data}
`,
  npipeWithVolume: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: npipe, source: x, target: /data, volume: {nocopy: true}}
`,
  restartNumber: `version: "3.8"
services:
  web:
    image: app:1
    restart: "on-failure:many"
`,
  tmpfsWithBind: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: tmpfs, target: /data, bind: {propagation: shared}}
`,
  tmpfsWithSource: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: tmpfs, source: x, target: /data}
`,
  tmpfsWithVolume: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: tmpfs, target: /data, volume: {nocopy: true}}
`,
  twoCredentials: `version: "3.8"
services:
  web:
    image: app:1
    credential_spec: {file: a, registry: b}
`,
  undefinedConfig: `version: "3.8"
services:
  web:
    image: app:1
    configs: [key]
`,
  undefinedCredential: `version: "3.8"
services:
  web:
    image: app:1
    credential_spec: {config: spec}
`,
  undefinedNetwork: `version: "3.8"
services:
  web:
    image: app:1
    networks: [front]
`,
  undefinedSecret: `version: "3.8"
services:
  web:
    image: app:1
    secrets: [key]
`,
  undefinedVolume: `version: "3.8"
services:
  web:
    image: app:1
    volumes: ["data:/data"]
`,
  undefinedVolumeLong: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: volume, source: data, target: /data}
`,
  unknownMode: `version: "3.8"
services:
  web:
    image: app:1
    deploy: {mode: sometimes}
`,
  unknownMount: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: magic, source: x, target: /data}
`,
  unknownRestart: `version: "3.8"
services:
  web:
    image: app:1
    restart: maybe
`,
  volumeWithBind: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: volume, target: /data, bind: {propagation: shared}}
`,
  volumeWithTmpfs: `version: "3.8"
services:
  web:
    image: app:1
    volumes:
      - {type: volume, target: /data, tmpfs: {size: 1}}
`,
  externalVolumeDriver: `version: "3.8"
services:
  web:
    image: app:1
    volumes: ["x:/x"]
volumes: {x: {external: true, driver: local}}
`,
  secretNoFile: `version: "3.8"
services:
  web:
    image: app:1
secrets: {x: {}}
`,
  secretNoSuchFile: `version: "3.8"
services:
  web:
    image: app:1
secrets: {x: {file: ./gone}}
`,
  sctp: `version: "3.8"
services:
  web:
    image: app:1
    ports: ["80:80/icmp"]
`,
  dupConfigTarget: `version: "3.8"
services:
  web:
    image: app:1
    configs: [{source: outside, target: /x}, {source: outside, target: /x, uid: "1"}]
secrets: {outside: {external: true}, outside2: {external: true}}
configs: {outside: {external: true}}
`,
  dupSecretSame: `version: "3.8"
services:
  web:
    image: app:1
    secrets: [{source: outside, mode: 0400}, outside]
secrets: {outside: {external: true}, outside2: {external: true}}
configs: {outside: {external: true}}
`,
  dupSecretTarget: `version: "3.8"
services:
  web:
    image: app:1
    secrets: [{source: outside, target: x}, {source: outside2, target: x}]
secrets: {outside: {external: true}, outside2: {external: true}}
configs: {outside: {external: true}}
`,
}
