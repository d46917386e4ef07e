# Takes orders from the console: each line is a script in base64. The answer is `vm: `, the exit
# code, and standard output and error in base64.
stty -icanon -echo -onlcr
printf '\nvm: ready\n'
while read -r order; do
	sh -c "$(echo "$order" | base64 -d)" </dev/null >/tmp/order.out 2>/tmp/order.err
	printf '\nvm: %s,%s,%s\n' $? "$(base64 -w0 /tmp/order.out)" "$(base64 -w0 /tmp/order.err)"
done
