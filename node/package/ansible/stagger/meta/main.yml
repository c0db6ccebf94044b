galaxy_info:
  role_name: stagger
  author: stagger maintainers
  description: Installs stagger, sets up its agent next to a CometBFT node, and prepares an upgrade
  license: Apache-2.0
  min_ansible_version: "2.14"
dependencies: []
