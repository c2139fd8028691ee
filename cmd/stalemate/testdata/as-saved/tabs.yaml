name: shop
processes:
	r1: redis-server --port ${port} --dir ${dir}
