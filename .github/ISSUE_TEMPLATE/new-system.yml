name: New system
description: stalemate should be able to test another system.
labels: [new system]
body:
  - type: markdown
    attributes:
      value: |
        You may not have to wait: an experiment file tests any system whose nodes can be started by a command.
        See [test your own cluster](https://github.com/stalemate-io/stalemate/blob/main/docs/own-system.md).
  - type: input
    id: system
    attributes:
      label: System
      description: Its name and website.
    validations:
      required: true
  - type: textarea
    id: promises
    attributes:
      label: What does it promise its clients?
      description: For each way to read, if there are several. Links to its documentation help.
    validations:
      required: true
  - type: textarea
    id: cluster
    attributes:
      label: How is a small cluster started?
      description: Commands, a Compose file or an experiment file that you already have.
