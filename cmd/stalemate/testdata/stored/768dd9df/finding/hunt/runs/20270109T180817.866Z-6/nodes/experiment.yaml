# A part of "experiment.yaml". Its commands and requests are left out, since they may have secrets.
name: journal
reads:
    get: linearizable
