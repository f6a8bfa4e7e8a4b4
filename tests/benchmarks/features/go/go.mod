module features

go 1.25

require holdfast v0.0.0

replace holdfast => ../../../../integrations/go
