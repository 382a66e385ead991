package eventcmd

const MaxFailuresInARow = maxFailuresInARow
