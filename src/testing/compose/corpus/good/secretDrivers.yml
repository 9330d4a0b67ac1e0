version: "3.8"
services:
  app:
    image: app:1
    secrets: [driven, templated]
    configs: [templated]
secrets:
  driven:
    driver: vault
    driver_opts:
      path: secret/app
      version: 2
  templated:
    file: ./files/nginx.conf
    template_driver: golang
configs:
  templated:
    file: ./files/nginx.conf
    template_driver: golang
