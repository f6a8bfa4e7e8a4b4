module holdfast

go 1.25
