version: "3.8"
services:
  file:
    image: app:1
    credential_spec:
      file: my-credential-spec.json
  registry:
    image: app:1
    credential_spec:
      registry: my-credential-spec
